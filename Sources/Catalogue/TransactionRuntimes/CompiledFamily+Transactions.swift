import LoadGeneration
import Transactions

extension CompiledFamily {
    /// Adds the transactional stores. The runtimes are compiled for them here.
    @inline(never)
    package mutating func addTransactions() { registerTransactions(&self) }
}
