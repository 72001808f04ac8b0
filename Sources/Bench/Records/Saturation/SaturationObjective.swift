/// The conditions that a rate must meet: one or several, as `p99 < 5ms and error_share < 1%`.
public struct SaturationObjective: Sendable, CustomStringConvertible {
    /// The conditions; all must hold.
    public let thresholds: [Threshold]

    private init(_ thresholds: [Threshold]) { self.thresholds = thresholds }

    /// Reads conditions joined by `and`.
    ///
    /// - Throws: `ThresholdError` at the condition that can't be read.
    public init(parsing text: String) throws(ThresholdError) {
        var thresholds: [Threshold] = []
        for part in text.split(separator: " and ", omittingEmptySubsequences: false) {
            thresholds.append(try Threshold(parsing: String(part)))
        }
        self.init(thresholds)
    }

    /// Both objectives together.
    public func and(_ other: SaturationObjective) -> SaturationObjective {
        SaturationObjective(thresholds + other.thresholds)
    }

    /// The objective as it was written.
    public var description: String { thresholds.map(\.text).joined(separator: " and ") }

    /// The result of each condition on a trial. A missing metric fails.
    public func judge(_ record: TrialRecord) -> [ThresholdResult] {
        thresholds.map { $0.compare(record, as: .require) }
    }
}

extension SaturationObjective: Hashable {
    /// Whether the objectives have the same text.
    public static func == (left: SaturationObjective, right: SaturationObjective) -> Bool {
        left.description == right.description
    }

    /// Hashes the text.
    public func hash(into hasher: inout Hasher) { hasher.combine(description) }
}

extension SaturationObjective: Codable {
    /// Reads the text form.
    public init(from decoder: any Decoder) throws {
        let text = try decoder.singleValueContainer().decode(String.self)
        do throws(ThresholdError) {
            try self.init(parsing: text)
        } catch {
            throw DecodingError.dataCorrupted(
                DecodingError.Context(codingPath: decoder.codingPath, debugDescription: "\(error)"))
        }
    }

    /// Writes the text form.
    public func encode(to encoder: any Encoder) throws {
        var container = encoder.singleValueContainer()
        try container.encode(description)
    }
}
