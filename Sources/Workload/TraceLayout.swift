import UserText

/// Where the time stands in the rows of a trace, and its unit.
struct TraceLayout {
    private static let timeWords = [
        "time", "times", "timestamp", "ts", "t", "arrival", "arrivals", "start", "offset", "datetime", "epoch",
    ]
    private static let unitNames = [9: "seconds", 6: "milliseconds", 3: "microseconds", 0: "nanoseconds"]

    private let separator: UInt8
    private var column = 0
    private let hasHeader: Bool
    /// The unit of numbers without one, as a power of ten of nanoseconds.
    private var power = 9
    /// What the file doesn't say itself.
    private(set) var assumptions: String?

    /// The layout that a row with a time has; nil if the line has no time.
    init?(firstRow row: ArraySlice<UInt8>, header: ArraySlice<UInt8>?) {
        let separator = Self.separator(of: row)
        self.separator = separator
        guard let cells = SeparatedValues.cells(of: row, separator: separator) else { return nil }
        let names = header.flatMap { SeparatedValues.cells(of: $0, separator: separator) } ?? []
        let words = names.map { $0.lowercased().split { !$0.isLetter }.map(String.init) }
        let named = words.indices.filter { $0 < cells.count && words[$0].contains(where: Self.timeWords.contains) }
        hasHeader = names.count > 1
        column = named.first ?? cells.firstIndex { !$0.isEmpty } ?? 0
        var assumed: [String] = []
        if cells.count(where: { !$0.isEmpty }) > 1, named.count != 1 {
            assumed.append("the times are taken from column \(column + 1)")
        }
        if column < words.count, let unit = words[column].reversed().lazy.compactMap(TraceTime.power(ofUnit:)).first {
            power = unit
        } else if let number = Self.plain(cells[column], separator).flatMap({ Double($0) }) {
            // Seconds since 1970 reach 10¹¹ in the year 5138, and milliseconds passed it in 1973.
            power = [(1e17, 0), (1e14, 3), (1e11, 6)].first { number >= $0.0 }?.1 ?? 9
            if power != 9 || !assumed.isEmpty {
                assumed.append("the times are read as \(Self.unitNames[power] ?? "")\(power == 9 ? "" : " since 1970")")
            }
        }
        assumptions = assumed.isEmpty ? nil : assumed.joined(separator: ", and ")
        guard nanoseconds(in: row) != nil else { return nil }
    }

    private static func separator(of row: ArraySlice<UInt8>) -> UInt8 {
        let inner = row.drop(while: \.isSpace).reversed().drop(while: \.isSpace)
        let found = SeparatedValues.separators.first(where: inner.contains)
        // The space in a date separates no columns.
        let isDate = row.contains(UInt8(ascii: ":"))
        let hasUnit = inner.count { $0.isSpace } == 1 && TraceTime.nanoseconds(row, power: 9) != nil
        return found ?? (inner.contains(0x20) && !isDate && !hasUnit ? 0x20 : UInt8(ascii: ","))
    }

    /// A cell with a decimal point. A comma that the separator leaves in a cell is a decimal comma.
    private static func plain(_ cell: String, _ separator: UInt8) -> String? {
        guard cell.contains(",") else { return cell }
        if cell.contains(":") { return cell.replacing(",", with: ".") }
        return (DecimalMark(shownBy: cell) ?? (separator == UInt8(ascii: ",") ? nil : .comma))?.plain(cell)
    }

    /// Whether a row without a header could be a single number as well: `0,25` or `1,700,000`.
    func mayHaveSplitNumber(in row: ArraySlice<UInt8>) -> Bool {
        guard !hasHeader, separator == UInt8(ascii: ","), row.contains(separator) else { return false }
        let text = String(decoding: row, as: UTF8.self).trimmed
        return text.last != "," && (DecimalMark.comma.number(text) ?? DecimalMark.point.number(text)) != nil
    }

    /// The time in a row; nil if it has none.
    func nanoseconds(in row: ArraySlice<UInt8>) -> UInt64? {
        if column == 0, let time = TraceTime.nanoseconds(row.prefix { $0 != separator }, power: power) { return time }
        guard let cells = SeparatedValues.cells(of: row, separator: separator), column < cells.count else { return nil }
        return Self.plain(cells[column], separator).flatMap { TraceTime.nanoseconds(Array($0.utf8)[...], power: power) }
    }
}
