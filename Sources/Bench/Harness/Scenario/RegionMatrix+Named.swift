import InputFiles
import Records
import Simulation

extension RegionMatrix {
    /// The built-in matrix of this name, or that of the file at this path.
    package init(named name: String) throws(ScenarioError) {
        if let known = RegionMatrix.named(name) {
            self = known
            return
        }
        guard AtomicFile.exists(name) else {
            throw ScenarioError(
                "no region matrix '\(name)'; there are \(RegionMatrix.named.map(\.name).joined(separator: ", ")), or a "
                    + "file with lines such as 'paris tokyo: 225ms'", at: .commandLine("--region-matrix"))
        }
        let text = try InputFile.text(of: name, limit: .regionMatrix)
        do {
            try self.init(parsing: text, name: name)
        } catch {
            let place =
                error.line.map { ScenarioPlace.file(path: name, line: $0, column: 1) }
                ?? .commandLine("--region-matrix \(name)")
            throw ScenarioError(error.reason, at: place)
        }
    }
}

extension RegionTable {
    /// The table that a setting names; nil for one that adds no delay.
    static func named(_ text: String) throws(FieldReader.Refusal) -> RegionTable? {
        do throws(ScenarioError) {
            let matrix = try RegionMatrix(named: text)
            return matrix == .lan ? nil : RegionTable(name: text, roundTrips: matrix.roundTrips)
        } catch {
            throw FieldReader.Refusal("\(error)".replacing("--region-matrix: ", with: ""), file: text)
        }
    }
}
