import ProtocolKit

/// An error in a region matrix's text.
public struct RegionMatrixError: Error, Sendable, Hashable, CustomStringConvertible {
    /// The line, from 1; nil if the error concerns the whole text.
    public let line: Int?
    /// The error and its correction.
    public let reason: String
    /// The line and the reason.
    public var description: String { line.map { "line \($0): \(reason)" } ?? reason }
}

extension RegionMatrix {
    /// The maximum number of regions.
    public static let mostRegions = 64
    /// The longest round trip allowed.
    public static let longest = UInt64.seconds(60)

    /// Reads a matrix: a line for each pair of regions, `paris tokyo: 225ms`, in any order; regions are placed in order
    /// of appearance. A region's round trip within itself is 0 unless a line says otherwise; `#` begins a comment. The
    /// format is a YAML mapping of pairs to times. Letter case doesn't tell regions apart. If a pair is given in both
    /// directions, the times may differ by a tenth, and their mean counts.
    ///
    /// - Throws: ``RegionMatrixError`` with the line.
    public init(parsing text: String, name: String) throws(RegionMatrixError) {
        var regions: [String] = []
        var times: [[Int]: UInt64] = [:]
        func place(_ region: String) -> Int {
            if let known = regions.firstIndex(where: { $0.lowercased() == region.lowercased() }) { return known }
            regions.append(region)
            return regions.count - 1
        }
        for (position, line) in text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline).enumerated() {
            let number = position + 1
            guard let (a, b, time) = try Self.pair(in: line, number) else { continue }
            let pair = [place(a), place(b)]
            let twice = "'\(a) \(b)' is given twice"
            if times[pair] ?? time != time { throw RegionMatrixError(line: number, reason: "\(twice), with two times") }
            if let back = times[[pair[1], pair[0]]], 10 * (max(back, time) - min(back, time)) > max(back, time) {
                throw RegionMatrixError(
                    line: number,
                    reason: "\(twice), and its directions differ by more than a tenth; write one round trip")
            }
            times[pair] = time
            guard regions.count <= Self.mostRegions else {
                throw RegionMatrixError(line: number, reason: "more than \(Self.mostRegions) regions")
            }
        }
        guard regions.count > 1 else {
            throw RegionMatrixError(line: nil, reason: "at least two regions are needed: write 'paris tokyo: 225ms'")
        }
        var rows: [[UInt64]] = []
        for a in regions.indices {
            var row: [UInt64] = []
            for b in regions.indices {
                let given = [times[[a, b]], times[[b, a]]].compactMap(\.self)
                guard a == b || !given.isEmpty else {
                    throw RegionMatrixError(line: nil, reason: "'\(regions[a]) \(regions[b])' is missing")
                }
                row.append(given.reduce(0, +) / UInt64(max(1, given.count)))
            }
            rows.append(row)
        }
        self.init(name: name, regions: regions, roundTrips: rows)
    }

    private static func pair(
        in line: Substring, _ number: Int
    ) throws(RegionMatrixError) -> (String, String, UInt64)? {
        let bare = line.prefix { $0 != "#" }.filter { $0 != "\r" && $0 != "\"" && $0 != "'" }
        guard !["", "---", "..."].contains(bare.filter { !$0.isWhitespace }) else { return nil }
        let halves = bare.split(separator: ":", omittingEmptySubsequences: false)
        let names = halves[0].split { $0.isWhitespace || $0 == "," }.filter { !$0.allSatisfy("-<>↔→".contains) }
        guard halves.count == 2, names.count == 2 else {
            throw RegionMatrixError(line: number, reason: "write two regions and a time: 'paris tokyo: 225ms'")
        }
        let words = halves[1].split(whereSeparator: \.isWhitespace)
        let word = words.joined(separator: " ")
        // A space may stand before a unit or separate thousands, but `1 5ms` isn't 15 ms.
        let hasTwoNumbers = zip(words, words.dropFirst()).contains { first, second in
            first.last?.isNumber == true && ![0, 3].contains(second.prefix(while: \.isNumber).count)
        }
        guard !hasTwoNumbers, let time = DurationText.read(words.joined()), time <= longest else {
            throw RegionMatrixError(
                line: number, reason: "'\(word)' isn't a round trip of at most 60s, such as 225ms or 1.5s")
        }
        return (String(names[0]), String(names[1]), time)
    }
}
