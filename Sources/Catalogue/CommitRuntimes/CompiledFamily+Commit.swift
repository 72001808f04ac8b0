import Commit
import LoadGeneration

extension CompiledFamily {
    /// Adds the commit protocols and sagas. The runtimes are compiled for them here.
    @inline(never)
    package mutating func addCommit() { registerCommit(&self) }
}
