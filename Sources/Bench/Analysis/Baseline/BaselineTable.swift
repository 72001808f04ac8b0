import UserText

/// The rows of a baseline's file, however a spreadsheet has saved it again.
struct BaselineTable {
    /// The rows below the header, with their cells in the order of `Baseline.columns`.
    private(set) var rows: [(line: Int, cells: [String])] = []
    /// The decimal mark, if a number shows it.
    private var mark: DecimalMark?
    private var separator = UInt8(ascii: ",")
    /// Where each column stands; empty before the header.
    private var places: [Int] = []
    /// The number of columns, which may include some that a user has added.
    private var width = 0

    private static let mostTitles = 20

    init(_ text: String, path: String) throws(BaselineError) {
        var lines = TextLines()
        do {
            let bytes = try TextDecoder.decode(Array(text.utf8))
            lines.append(bytes, isLast: true)
            while let line = try lines.next(), !places.isEmpty || lines.number <= Self.mostTitles {
                guard !places.isEmpty else {
                    findColumns(in: line)
                    continue
                }
                try add(line, number: lines.number, isUnterminated: line.endIndex == bytes.count, path: path)
            }
        } catch let error as BaselineError {
            throw error
        } catch {
            let reason = (error as? TextDecoder.Failure)?.what ?? InputLimit.line.sentence
            throw .damaged(path: path, line: lines.number + 1, reason: reason)
        }
        guard !places.isEmpty else {
            let header = Baseline.columns.joined(separator: ",")
            throw .damaged(path: path, line: 1, reason: "the baseline header is missing (\(header))")
        }
        let figures = rows.lazy.filter { $0.cells[0] == "exact" || $0.cells[0] == "measured" }
        mark = figures.flatMap { $0.cells[4...6] }.compactMap(DecimalMark.init(shownBy:)).first
    }

    private mutating func findColumns(in line: ArraySlice<UInt8>) {
        for separator in SeparatedValues.separators + Array("|".utf8) {
            let names = SeparatedValues.cells(of: line, separator: separator)?.map { $0.lowercased() } ?? []
            let found = Baseline.columns.compactMap(names.firstIndex)
            if found.count == Baseline.columns.count {
                (self.separator, places, width) = (separator, found, names.count)
            }
        }
    }

    private mutating func add(
        _ line: ArraySlice<UInt8>, number: Int, isUnterminated: Bool, path: String
    ) throws(BaselineError) {
        let found = SeparatedValues.cells(of: line, separator: separator)
        if found?.allSatisfy(\.isEmpty) == true { return }
        // A row may lack its empty last cells, but a file that ends in such a row may have been cut off.
        guard let found, !isUnterminated || places.allSatisfy({ $0 < found.count }) else {
            throw .damaged(
                path: path, line: number, reason: isUnterminated ? "the last line is cut off" : "a quote isn't closed")
        }
        guard found.count > places[4], found.dropFirst(width).allSatisfy(\.isEmpty) else {
            throw .damaged(path: path, line: number, reason: "not \(width) cells")
        }
        var cells = places.map { $0 < found.count ? Printable.text(ofCell: found[$0]) : "" }
        cells[0] = cells[0].lowercased()
        cells[1] = cells[1].replacing("\u{A0}", with: " ")
        rows.append((number, cells))
    }

    /// A cell's number; nil if it has none, or if the file doesn't show what its comma means.
    func number(_ cell: String) -> Double? {
        if let mark { return mark.number(cell) }
        return cell.contains(",") ? nil : DecimalMark.point.number(cell)
    }
}
