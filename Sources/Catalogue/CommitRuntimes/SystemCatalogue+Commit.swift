import Commit
import Harness

extension SystemCatalogue {
    /// Adds the commit protocols and sagas. The runtimes are compiled for each of them here.
    package mutating func addCommit() { registerCommit(&self) }
}
