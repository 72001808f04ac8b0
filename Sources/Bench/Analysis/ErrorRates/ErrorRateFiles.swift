import Records
import UserText

/// The files in a calibration folder.
package enum ErrorRateFiles {
    package static func subjectPath(in folder: String) -> String { "\(folder)/subject.json" }

    /// The subject of the folder; nil if it is still empty.
    package static func subject(in folder: String) throws -> ErrorRateSubject? {
        let path = subjectPath(in: folder)
        return AtomicFile.exists(path) ? try ErrorRateSubject.load(from: path) : nil
    }

    package static func pool(in folder: String) throws -> TrialPool { try pool(at: "\(folder)/pool.tsv") }

    package static func pool(at path: String) throws -> TrialPool {
        try TrialPool(parsing: try TextFile.text(of: path, limit: .calibration), path: path)
    }

    /// Loads the folder's log of real gate runs, which is empty if there is no file.
    package static func gates(in folder: String) throws -> GateLog {
        let path = "\(folder)/gates.tsv"
        guard AtomicFile.exists(path) else { return GateLog() }
        return try GateLog(parsing: try TextFile.text(of: path, limit: .calibration), path: path)
    }
}

extension TrialPool {
    package var text: String {
        header + blocks.enumerated().map { Self.lines(of: $1, number: $0 + 1) }.joined()
    }
}
