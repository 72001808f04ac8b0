import LoadGeneration
import Locks

extension CompiledFamily {
    /// Adds the lock server and the locks by messages. The runtimes are compiled for them here.
    @inline(never)
    package mutating func addLocks() { registerLocks(&self) }
}
