/// Rows of cells as spreadsheets save them (RFC 4180), with commas, semicolons or tabs between the cells.
package enum SeparatedValues {
    /// The separators, most telling first: a row with semicolons may have decimal commas.
    package static let separators = Array("\t;,".utf8)

    /// The cells of a line, without quotes and surrounding spaces; nil if a quote isn't closed or text follows it.
    package static func cells(of line: ArraySlice<UInt8>, separator: UInt8) -> [String]? {
        let quote = UInt8(ascii: "\"")
        var cells: [String] = []
        var rest = line
        while true {
            rest = rest.drop { $0.isSpace && $0 != separator }
            var cell: [UInt8] = []
            var isQuoted = false
            while rest.first == quote {
                guard let end = rest.dropFirst().firstIndex(of: quote) else { return nil }
                cell += rest[(isQuoted ? rest.startIndex : rest.startIndex + 1)..<end]
                (rest, isQuoted) = (rest[(end + 1)...], true)
            }
            let plain = rest.prefix { $0 != separator }
            guard !isQuoted || plain.allSatisfy(\.isSpace) else { return nil }
            cells.append(String(decoding: isQuoted ? cell[...] : plain, as: UTF8.self).trimmed)
            guard plain.endIndex < rest.endIndex else { return cells }
            rest = rest[(plain.endIndex + 1)...]
        }
    }

    /// A cell in quotes, if it needs them.
    package static func quoted(_ cell: String) -> String {
        guard cell.utf8.contains(where: ",\"\r\n".utf8.contains) else { return cell }
        return "\"" + cell.unicodeScalars.map { $0 == "\"" ? "\"\"" : String($0) }.joined() + "\""
    }
}

/// The mark between a number's whole part and its fraction. The other one may separate thousands.
package enum DecimalMark: Character {
    case point = "."
    case comma = ","

    private var other: Character { self == .point ? "," : "." }

    /// The mark that a number must have been written with; nil if both fit, as for `12` and `1,234`, or neither.
    package init?(shownBy cell: String) {
        let fitting = [DecimalMark.point, .comma].filter { $0.number(cell) != nil }
        guard fitting.count == 1 else { return nil }
        self = fitting[0]
    }

    /// A cell's number with a point and without separators; nil if its separators don't fit this mark.
    package func plain(_ cell: String) -> String? {
        var whole = cell.prefix { $0 != rawValue }
        let fraction = cell.dropFirst(whole.count)
        let sign = whole.first == "-" ? String(whole.removeFirst()) : ""
        if let separator = [other, "'", "’", " ", "\u{A0}", "\u{202F}"].first(where: {
            TypedNumber.isGrouped(whole, by: $0)
        }) {
            whole.removeAll { $0 == separator }
        }
        guard !whole.contains(other), !fraction.contains(other) else { return nil }
        return sign + whole + (fraction.isEmpty ? "" : "." + fraction.dropFirst())
    }

    /// A cell's value; nil if it isn't a finite number with this mark.
    package func number(_ cell: String) -> Double? {
        plain(cell).flatMap { Double($0) }.flatMap { $0.isFinite ? $0 : nil }
    }
}
