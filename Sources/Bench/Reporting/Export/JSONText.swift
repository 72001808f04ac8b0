import Foundation
import Records
import UserText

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

    /// A value as a part of a document, indented for its depth there, and without a last line feed.
    static func of(_ value: some Encodable, path: String, depth: Int) throws(RecordError) -> String {
        TextLines.indenting(try of(value, path: path), by: 2 * depth)
    }
}
