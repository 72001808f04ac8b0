import Records

/// The output folder of a gate, as `history` and `compare` read it.
package enum GateFolder {
    /// A run's results, or the change's trials in all checks of a gate; nil if the gate has measured nothing.
    package static func resultsOfGateOrRun(in folder: String) throws(RecordError) -> LoadedResults? {
        guard !AtomicFile.exists("\(folder)/run.json"), AtomicFile.exists("\(folder)/gate.json") else {
            return try ResultsFolder.load(from: folder)
        }
        var all: LoadedResults?
        for name in AtomicFile.names(in: folder).sorted() where AtomicFile.exists("\(folder)/\(name)/run.json") {
            var own = try ResultsFolder.load(from: "\(folder)/\(name)")
            own.path = folder
            own.records = (all?.records ?? []) + own.records.ofChange
            own.problems += all?.problems ?? []
            all = own
        }
        return all
    }
}
