import Consensus
import LoadGeneration

extension CompiledFamily {
    /// Adds the replicated systems. The runtimes are compiled for them here.
    @inline(never)
    package mutating func addConsensus() { registerConsensus(&self) }
}
