import Database
import LoadGeneration

extension CompiledFamily {
    /// Adds the sharded database. The runtimes are compiled for them here.
    @inline(never)
    package mutating func addDatabases() { registerDatabases(&self) }
}
