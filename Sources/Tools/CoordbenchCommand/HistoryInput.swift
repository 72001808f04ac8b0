import Records
import Verification

/// The file of a history, which is read once.
final class HistoryInput {
    typealias Source = () throws(HistoryError) -> [UInt8]

    private static let startBytes = 1 << 20

    let file: String
    private let text: TextFile
    private var ahead: [UInt8] = []
    private var failure: RecordError?

    init(_ file: String) throws {
        self.file = file
        text = try TextFile(file, limit: nil)
    }

    /// The first bytes, which a reader still gets afterwards.
    func start() throws -> [UInt8] {
        while ahead.count < Self.startBytes, case let piece = try text.next(), !piece.isEmpty { ahead += piece }
        return ahead
    }

    /// Hands the bytes to a reader, and adds the file's name to its error.
    func read<Value>(_ reader: (@escaping Source) throws -> Value) throws -> Value {
        do {
            return try reader(next)
        } catch let error as HistoryError {
            throw failure ?? UnreadableHistory(file: file, error: error)
        }
    }

    private func next() throws(HistoryError) -> [UInt8] {
        defer { ahead = [] }
        do {
            return ahead.isEmpty ? try text.next() : ahead
        } catch {
            failure = error
            throw HistoryError(line: 0, "\(error)", remedy: "")
        }
    }
}
