import Harness
import Transactions

extension SystemCatalogue {
    /// Adds the transactional stores. The runtimes are compiled for each of them here.
    package mutating func addTransactions() { registerTransactions(&self) }
}
