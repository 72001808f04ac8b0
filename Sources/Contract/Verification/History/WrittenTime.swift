/// A time of day as ISO 8601 writes it, with or without a date and an offset: `2026-01-31T10:00:03.12+01:00`.
struct WrittenTime {
    private static let secondsOfDay = 86_400

    private let seconds: Int
    private let fraction: Double
    private let hasDate: Bool

    /// Returns nil if the text is no such time.
    init?(_ text: String) {
        func numbers(_ text: Substring, _ separator: Character) -> [Int] {
            text.split(separator: separator).compactMap { UInt16($0).map { Int($0) } }
        }
        hasDate = text.dropFirst(4).first == "-"
        let (date, rest) = hasDate ? (numbers(text.prefix(10), "-"), text.dropFirst(11)) : ([1, 1, 1], text[...])
        let (clock, tail) = (numbers(rest.prefix(8), ":"), rest.dropFirst(8))
        guard date.count == 3, clock.count == 3 else { return nil }
        fraction =
            tail.first == "." || tail.first == "," ? Double("0." + tail.dropFirst().prefix(while: \.isNumber)) ?? 0 : 0
        let zone = tail.drop { $0 != "+" && $0 != "-" }
        let digits = zone.filter(\.isNumber)
        let offset = (Int(digits.prefix(2)) ?? 0) * 60 + (Int(digits.dropFirst(2).prefix(2)) ?? 0)
        // A year that begins in March has its leap day last.
        let (year, month) = date[1] > 2 ? (date[0], date[1] - 3) : (date[0] - 1, date[1] + 9)
        let leapDays: Int = year / 4 - year / 100 + year / 400
        let days: Int = 365 * year + leapDays + (153 * month + 2) / 5 + date[2]
        let minutes: Int = clock[0] * 60 + clock[1] + (zone.first == "-" ? offset : -offset)
        seconds = days * Self.secondsOfDay + minutes * 60 + clock[2]
    }

    /// Without a date, a step back of over twelve hours passes midnight.
    func isBefore(_ other: WrittenTime) -> Bool {
        (seconds, fraction) < (other.seconds, other.fraction)
            && (hasDate || other.seconds - seconds < Self.secondsOfDay / 2)
    }
}
