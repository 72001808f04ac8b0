import LoadGeneration
import Routing

extension CompiledFamily {
    /// Adds the balancers, the sharded store and the hash tables. The runtimes are compiled for them here.
    @inline(never)
    package mutating func addRouting() { registerRouting(&self) }
}
