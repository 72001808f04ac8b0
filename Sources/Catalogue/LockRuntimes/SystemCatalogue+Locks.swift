import Harness
import Locks

extension SystemCatalogue {
    /// Adds the lock server and the locks by messages. The runtimes are compiled for each of them here.
    package mutating func addLocks() { registerLocks(&self) }
}
