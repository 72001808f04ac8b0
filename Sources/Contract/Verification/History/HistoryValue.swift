/// One value of a history, for readers that scan the file themselves. Equality follows the rules of its format.
package struct HistoryValue: Hashable, Sendable, CustomStringConvertible {
    private let value: DataValue

    /// Parses the text of one value, which stands in `line` of its file.
    package init(_ text: [UInt8], isJSON: Bool, line: Int) throws(HistoryError) {
        var reader = DataReader(HistoryBytes(of: text), isJSON: isJSON)
        do {
            value = try reader.next() ?? .null
        } catch {
            throw HistoryError(line: line, error.what, remedy: error.remedy)
        }
    }

    package var isNull: Bool { value == .null }
    package var integer: Int64? { if case .integer(let number) = value { number } else { nil } }
    /// A keyword, symbol or string in lower case and without a colon.
    package var term: String? { value.term }
    package var description: String { value.description }
}
