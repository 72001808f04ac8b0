import UserText
import Records

/// Reads the files that users name, with errors that name the file.
package enum InputFile {
    /// Reads a file of settings as text.
    package static func text(of path: String, limit: InputLimit = .settings) throws(ScenarioError) -> String {
        try reading(path) { () throws(RecordError) in try TextFile.text(of: path, limit: limit) }
    }

    package static func bytes(of path: String) throws(ScenarioError) -> [UInt8] {
        try reading(path) { () throws(RecordError) in try TextFile.bytes(of: path, limit: .settings) }
    }

    private static func reading<Value>(_ path: String, _ read: () throws(RecordError) -> Value) throws(ScenarioError)
        -> Value
    {
        do throws(RecordError) {
            return try read()
        } catch {
            let place = ScenarioPlace.file(path: path, line: 1, column: 1)
            guard case .unreadable(_, let reason) = error else { throw ScenarioError("\(error)", at: place) }
            if AtomicFile.exists(path) { throw ScenarioError("can't be read: \(reason)", at: place) }
            throw ScenarioError(
                "can't be opened: \(reason)\(Distribution.current.question(for: path) ?? "")", at: place)
        }
    }
}
