import Glibc
import UserText

/// The forms of a time in a trace. Digits are read one by one, since a double can't hold today's date to the
/// nanosecond.
enum TraceTime {
    /// A unit from nanoseconds to seconds, as a power of ten of nanoseconds.
    static func power(ofUnit unit: String) -> Int? {
        TypedNumber.nanoseconds(inUnit: unit).flatMap { [1, 1e3, 1e6, 1e9].firstIndex(of: $0) }.map { 3 * $0 }
    }

    /// A number, with a unit or in units of 10^`power` nanoseconds, or a date of ISO 8601; rounded to nanoseconds.
    static func nanoseconds(_ cell: ArraySlice<UInt8>, power: Int) -> UInt64? {
        var text = cell.drop { $0.isSpace }
        while text.last?.isSpace == true { text.removeLast() }
        let whole = text.prefix { $0.isDigit }
        var rest = text[whole.endIndex...]
        if whole.count == 4, rest.first == UInt8(ascii: "-") { return date(text) }
        let fraction = Self.fraction(startOf: rest)
        if !fraction.isEmpty { rest = rest[fraction.endIndex...] }
        guard !whole.isEmpty || !fraction.isEmpty, let power = rest.isEmpty ? power : Self.power(after: rest, power)
        else { return nil }
        return value(whole, fraction, power: power)
    }

    /// A row with a point for the decimal comma of ISO 8601, where a zone behind the digits proves that it is one.
    static func withDecimalPoint(_ row: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
        for comma in row.indices.dropFirst(19)
        where row[comma] == UInt8(ascii: ",") && row[comma - 3] == UInt8(ascii: ":") {
            let digits = row[(comma + 1)...].prefix(while: \.isDigit)
            let zone = row[digits.endIndex...].prefix { !$0.isSpace && !",;\"".utf8.contains($0) }
            guard !digits.isEmpty, !zone.isEmpty, let offset = offsetSeconds(zone), abs(offset) <= 14 * 3600 else {
                continue
            }
            var changed = Array(row)
            changed[comma - row.startIndex] = UInt8(ascii: ".")
            return changed[...]
        }
        return row
    }

    /// The digits after a leading point.
    private static func fraction(startOf text: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
        text.first == UInt8(ascii: ".") ? text.dropFirst().prefix(while: \.isDigit) : text.prefix(0)
    }

    /// The power that an exponent or a unit behind the digits gives.
    private static func power(after rest: ArraySlice<UInt8>, _ usual: Int) -> Int? {
        let text = String(decoding: rest, as: UTF8.self)
        guard text.first == "e" || text.first == "E" else { return power(ofUnit: text.trimmed) }
        return Int8(text.dropFirst()).map { usual + Int($0) }
    }

    private static func value(_ whole: ArraySlice<UInt8>, _ fraction: ArraySlice<UInt8>, power: Int) -> UInt64? {
        func digit(_ place: Int) -> UInt64 {
            if place < 0 || place >= whole.count + fraction.count { return 0 }
            let byte =
                place < whole.count
                ? whole[whole.startIndex + place] : fraction[fraction.startIndex + place - whole.count]
            return UInt64(byte & 15)
        }
        let length = whole.count + power
        var value: UInt64 = 0
        for place in 0..<max(0, length) {
            guard value < UInt64(Int64.max) / 10 else { return nil }
            value = value * 10 + digit(place)
        }
        return value + (digit(length) >= 5 ? 1 : 0)
    }

    /// `2024-05-01T10:00:00.250Z`, with a space for the `T`, and with an offset such as `+02:00` or no zone.
    private static func date(_ text: ArraySlice<UInt8>) -> UInt64? {
        let numbers = text.prefix(19).split { !$0.isDigit }
        guard numbers.map(\.count) == [4, 2, 2, 2, 2, 2] else { return nil }
        let fields = numbers.map { $0.reduce(Int32(0)) { 10 * $0 + Int32($1 & 15) } }
        let ranges: [ClosedRange<Int32>] = [1971...2200, 1...12, 1...31, 0...23, 0...59, 0...60]
        guard zip(ranges, fields).allSatisfy({ $0.contains($1) }) else { return nil }
        var parts = tm()
        (parts.tm_year, parts.tm_mon, parts.tm_mday) = (fields[0] - 1900, fields[1] - 1, fields[2])
        (parts.tm_hour, parts.tm_min, parts.tm_sec) = (fields[3], fields[4], fields[5])
        let rest = text.dropFirst(19)
        let fraction = Self.fraction(startOf: rest)
        guard let offset = offsetSeconds(fraction.isEmpty ? rest : rest[fraction.endIndex...]),
            let nanoseconds = value([], fraction, power: 9)
        else { return nil }
        return UInt64(timegm(&parts) - offset) * 1_000_000_000 + nanoseconds
    }

    private static func offsetSeconds(_ zone: ArraySlice<UInt8>) -> Int? {
        let text = String(decoding: zone, as: UTF8.self).trimmed.filter { $0 != ":" }
        if ["", "Z", "z", "UTC"].contains(text) { return 0 }
        guard text.first == "+" || text.first == "-", text.count == 3 || text.count == 5,
            let number = Int(text.count == 3 ? text + "00" : text)
        else { return nil }
        return number / 100 * 3600 + number % 100 * 60
    }
}
