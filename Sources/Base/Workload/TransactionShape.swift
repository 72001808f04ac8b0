import UserText

/// The steps of generated transactions: `steps=8,reads=90%,cross=10%`. Each part may be left out.
public struct TransactionShape: Hashable, Sendable {
    /// The most steps that a generated transaction has.
    public static let mostSteps = 64
    /// The text forms, for messages and help.
    public static let validForms = ["steps=8", "steps=1..4,reads=50%", "steps=8,reads=90%,cross=10%"]

    /// The number of steps; each is equally likely.
    public private(set) var steps = 1...4
    /// The percentage of steps that only read.
    public private(set) var readPercent = 50
    /// The percentage of transactions of several steps that cross shards; nil if each key is drawn independently.
    public private(set) var crossPercent: Int?

    /// The usual shape.
    public init() {}
}

extension TransactionShape: TextForm {
    /// Reads the text form. A share is a whole percentage, written as `90%` or `0.9`.
    public init(parsing text: String) throws(WorkloadError) {
        func unreadable(_ reason: String) -> WorkloadError {
            .unreadable(subject: "transaction", text: text, reason: reason, validForms: Self.validForms)
        }
        var names: [String] = []
        for part in text.split(separator: ",", omittingEmptySubsequences: false) {
            let sides = part.split(separator: "=", omittingEmptySubsequences: false).map(\.trimmed)
            guard sides.count == 2 else { throw unreadable("'\(part)' is not name=value") }
            guard !names.contains(sides[0]) else { throw unreadable("'\(sides[0])' is there twice") }
            names.append(sides[0])
            switch sides[0] {
            case "steps":
                guard let range = Self.range(sides[1]) else { throw unreadable("steps are 1 to \(Self.mostSteps)") }
                steps = range
            case "reads", "cross":
                guard let percent = Self.percent(sides[1]) else {
                    throw unreadable("'\(sides[1])' is not a whole percentage such as 90% or 0.9")
                }
                if sides[0] == "reads" { readPercent = percent } else { crossPercent = percent }
            default: throw unreadable("there is no '\(sides[0])', only steps, reads and cross")
            }
        }
    }

    private static func range(_ text: String) -> ClosedRange<Int>? {
        let ends = text.split(separator: "..", omittingEmptySubsequences: false).map { Int($0) ?? 0 }
        guard let low = ends.first, let high = ends.last, ends.count <= 2, 1 <= low, low <= high, high <= mostSteps
        else { return nil }
        return low...high
    }

    private static func percent(_ text: String) -> Int? {
        guard let (number, unit) = TypedNumber.split(text), unit.isEmpty || unit == "%" else { return nil }
        let percent = unit.isEmpty ? 100 * number : number
        return (0...100).contains(percent) && abs(percent - percent.rounded()) < 1e-6 ? Int(percent.rounded()) : nil
    }

    /// The text form; reading it gives the same shape.
    public var description: String {
        let count = steps.count == 1 ? "\(steps.lowerBound)" : "\(steps.lowerBound)..\(steps.upperBound)"
        return "steps=\(count),reads=\(readPercent)%" + (crossPercent.map { ",cross=\($0)%" } ?? "")
    }
}
