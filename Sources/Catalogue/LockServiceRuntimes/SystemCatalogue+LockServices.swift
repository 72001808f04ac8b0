import Harness
import LockServices

extension SystemCatalogue {
    /// Adds the lock services. The runtimes are compiled for each of them here.
    package mutating func addLockServices() { registerLockServices(&self) }
}
