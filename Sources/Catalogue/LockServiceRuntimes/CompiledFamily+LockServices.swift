import LoadGeneration
import LockServices

extension CompiledFamily {
    /// Adds the lock services. The runtimes are compiled for them here.
    @inline(never)
    package mutating func addLockServices() { registerLockServices(&self) }
}
