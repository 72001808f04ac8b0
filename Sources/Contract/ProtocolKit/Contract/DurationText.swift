import UserText

/// The text format of durations in faults, delays and region matrices: `5ms`, `1.5s`, `250us`, `7ns`.
public enum DurationText {
    private static let units: [(name: String, nanoseconds: UInt64)] = [
        ("s", 1_000_000_000), ("ms", 1_000_000), ("us", 1_000), ("ns", 1),
    ]
    /// Longest time that can be written: a day.
    public static let bound = UInt64(86_400) * 1_000_000_000

    /// Formats a duration in the largest unit that gives a whole number, so that ``read(_:)`` restores it exactly.
    public static func write(_ nanoseconds: UInt64) -> String {
        for (name, size) in units where nanoseconds >= size && nanoseconds % size == 0 {
            return "\(nanoseconds / size)\(name)"
        }
        return "\(nanoseconds)ns"
    }

    /// Parses a number and its unit as nanoseconds; nil if the text is malformed, negative or above ``bound``.
    public static func read(_ text: some StringProtocol) -> UInt64? {
        guard let nanoseconds = TypedNumber.nanoseconds(text)?.rounded(), nanoseconds <= Double(bound) else {
            return nil
        }
        return UInt64(nanoseconds)
    }
}
