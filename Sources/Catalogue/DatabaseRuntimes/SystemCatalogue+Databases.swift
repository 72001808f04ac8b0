import Database
import Harness

extension SystemCatalogue {
    /// Adds the sharded database. The runtimes are compiled for each of its loads here.
    package mutating func addDatabases() { registerDatabases(&self) }
}
