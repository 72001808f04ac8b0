import Foundation
import Records

/// Encodes reports as JSON.
enum JSONText {
    /// A value as one JSON document, keys sorted and indented.
    ///
    /// - Throws: `RecordError.wrongField` if a number is not finite.
    static func of(_ value: some Encodable, path: String) throws(RecordError) -> String {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .prettyPrinted, .withoutEscapingSlashes]
        do {
            return String(decoding: try encoder.encode(value), as: UTF8.self) + "\n"
        } catch {
            throw .wrongField(path: path, field: "a number", reason: "\(error)")
        }
    }
}
