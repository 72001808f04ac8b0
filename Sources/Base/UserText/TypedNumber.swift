/// Numbers and durations as people type them.
package enum TypedNumber {
    /// The leading number of a text and the rest, without spaces around; nil if the text begins with no number.
    ///
    /// The number may have a fraction, an exponent, and `_` between digits. A comma is no part of it.
    package static func split(_ text: some StringProtocol) -> (number: Double, rest: String)? {
        let bytes = Array(text.trimmed.utf8)
        var end = bytes.prefix { $0.isDigit || $0 == UInt8(ascii: ".") || $0 == UInt8(ascii: "_") }.count
        guard (1...24).contains(end), bytes[0] != UInt8(ascii: "_"), bytes[end - 1].isDigit else { return nil }
        end += exponentLength(bytes[end...])
        let digits = String(decoding: bytes[..<end].filter { $0 != UInt8(ascii: "_") }, as: UTF8.self)
        guard let number = Double(digits), number.isFinite else { return nil }
        return (number, String(decoding: bytes[end...], as: UTF8.self).trimmed)
    }

    private static func exponentLength(_ bytes: ArraySlice<UInt8>) -> Int {
        guard bytes.first.map("eE".utf8.contains) == true else { return 0 }
        let sign = bytes.dropFirst().first.map("+-".utf8.contains) == true ? 1 : 0
        let digits = bytes.dropFirst(1 + sign).prefix(while: \.isDigit).count
        return digits == 0 ? 0 : 1 + sign + digits
    }

    private static let timeUnits: [(names: [String], nanoseconds: Double)] = [
        (["ns", "nsec", "nanosecond", "nanoseconds"], 1),
        // The micro sign and the Greek letter look the same.
        (["us", "\u{B5}s", "\u{3BC}s", "usec", "microsecond", "microseconds"], 1e3),
        (["ms", "msec", "millisecond", "milliseconds"], 1e6),
        (["s", "sec", "secs", "second", "seconds"], 1e9),
        (["m", "min", "mins", "minute", "minutes"], 60e9),
        (["h", "hr", "hrs", "hour", "hours"], 3600e9),
    ]

    /// The nanoseconds of a unit of time, in any letter case. `M` is none, since it means a million elsewhere.
    package static func nanoseconds(inUnit unit: some StringProtocol) -> Double? {
        let name = unit.lowercased()
        return unit == "M" ? nil : timeUnits.first { $0.names.contains(name) }?.nanoseconds
    }

    /// `500ms`, `1.5 s`, `2min` or `1m30s` in nanoseconds. Each part needs a smaller unit than the one before it.
    package static func nanoseconds(_ text: some StringProtocol) -> Double? {
        var (rest, sum, lastScale) = (String(text), 0.0, Double.infinity)
        repeat {
            guard let (number, tail) = split(rest) else { return nil }
            let unit = tail.prefix(while: \.isLetter)
            guard let scale = nanoseconds(inUnit: unit), scale < lastScale else { return nil }
            (rest, sum, lastScale) = (String(tail.dropFirst(unit.count)), sum + number * scale, scale)
        } while !rest.isEmpty
        return sum
    }

    /// The text without the commas of a leading number such as `20,000`, for places where no list can stand.
    package static func ungrouped(_ text: String) -> String {
        let number = text.prefix { $0.isASCII && ($0.isNumber || $0 == ",") }
        return isGrouped(number, by: ",") ? number.filter { $0 != "," } + text.dropFirst(number.count) : text
    }

    /// Whether a text is digits in groups of three: `1,234,567`.
    static func isGrouped(_ text: Substring, by separator: Character) -> Bool {
        let groups = text.split(separator: separator, omittingEmptySubsequences: false)
        return groups.count > 1 && groups.allSatisfy { $0.utf8.allSatisfy(\.isDigit) }
            && (1...3).contains(groups[0].count) && groups[0].first != "0"
            && groups.dropFirst().allSatisfy { $0.count == 3 }
    }
}
