import UserText

/// Parses numbers with units, returning nil for invalid input instead of trapping.
public enum Quantity {
    /// `500ms`, `1.5s`, `2min`, `1m30s` as nanoseconds. A unit is needed, except for `0`.
    public static func duration(_ text: String) -> UInt64? {
        if let (number, unit) = TypedNumber.split(text), unit.isEmpty { return number == 0 ? 0 : nil }
        return TypedNumber.nanoseconds(text).flatMap(whole)
    }

    /// `5000`, `20k/s`, `1.5M/s`, `600/min` as operations a second.
    public static func rate(_ text: String) -> Double? {
        let sides = text.split(separator: "/", maxSplits: 1, omittingEmptySubsequences: false)
        guard let (number, rest) = TypedNumber.split(sides[0]),
            let period = sides.count == 1 ? 1e9 : TypedNumber.nanoseconds(inUnit: sides[1].trimmed)
        else { return nil }
        let isNamed = ["ops", "rps", "qps", "req"].contains(where: rest.lowercased().hasSuffix)
        guard let scale = decimalScale(isNamed ? rest.dropLast(3).trimmed : rest) else { return nil }
        let rate = number * scale / (period / 1e9)
        return rate > 0 && rate.isFinite ? rate : nil
    }

    /// `1000`, `10k`, `1M` as a count.
    public static func count(_ text: String) -> Int? {
        guard let (number, unit) = TypedNumber.split(text), let scale = decimalScale(unit) else { return nil }
        return whole(number * scale).flatMap { Int(exactly: $0) }
    }

    /// `256`, `64B`, `1k`, `1kB`, `4KiB`, `1MiB` as bytes. Only the units with an `i` are powers of 1,024.
    public static func bytes(_ text: String) -> Int? {
        guard let (number, unit) = TypedNumber.split(text), let scale = bytes(inUnit: unit) else { return nil }
        return whole(number * scale).flatMap { Int(exactly: $0) }
    }

    static func bytes(inUnit unit: String) -> Double? {
        switch unit.lowercased() {
        case "", "b", "byte", "bytes": 1
        case "k", "kb": 1e3
        case "m", "mb": 1e6
        case "g", "gb": 1e9
        case "ki", "kib": 1024
        case "mi", "mib": 1_048_576
        case "gi", "gib": 1_073_741_824
        default: nil
        }
    }

    /// A size as people write it: `300 B`, `15.6 GiB`.
    package static func describe(bytes: Double) -> String {
        let units = [("GiB", 1_073_741_824.0), ("MiB", 1_048_576), ("KiB", 1024)]
        let (name, size) = units.first { bytes >= $0.1 } ?? ("B", 1)
        return "\(short(min(bytes / size, 1e15))) \(name)"
    }

    /// A duration as people write it, rounded to three digits or so: `1.5 s`, `250 ms`, `2 min 5 s`.
    public static func describe(nanoseconds: UInt64) -> String {
        switch nanoseconds {
        case 60_000_000_000...:
            let seconds = (nanoseconds + 500_000_000) / 1_000_000_000
            let (hours, minutes) = (seconds / 3600, seconds / 60 % 60)
            return hours > 0 ? "\(hours) h \(minutes) min" : "\(minutes) min \(seconds % 60) s"
        case 1_000_000_000...: return short(Double(nanoseconds) / 1e9) + " s"
        case 1_000_000...: return short(Double(nanoseconds) / 1e6) + " ms"
        case 1_000...: return short(Double(nanoseconds) / 1e3) + " µs"
        default: return "\(nanoseconds) ns"
        }
    }

    private static func short(_ value: Double) -> String {
        let tenths = (value * 10).rounded() / 10
        return tenths == tenths.rounded() ? "\(Int(tenths))" : "\(tenths)"
    }

    private static func decimalScale(_ unit: String) -> Double? {
        switch unit {
        case "": 1
        case "k", "K": 1e3
        case "M", "m": 1e6
        default: nil
        }
    }

    /// Converts to an integer below 2⁶³, tolerating floating-point error (0.3 s is 299,999,999.99999994 ns).
    private static func whole(_ value: Double) -> UInt64? {
        let rounded = value.rounded()
        guard value >= 0, value < 9.2e18, abs(value - rounded) <= 1e-9 * rounded else { return nil }
        return UInt64(rounded)
    }
}
