import Ledgers
import LoadGeneration

extension CompiledFamily {
    /// Adds the ledgers. The runtimes are compiled for them here.
    @inline(never)
    package mutating func addLedgers() { registerLedgers(&self) }
}
