import ProtocolKit

/// Everything about a setting except how it is read.
package struct SettingFacts: Sendable {
    package enum Number: Sendable {
        /// One value per trial; a list produces a trial for each value.
        case each
        case one
        /// A list of values that all apply to one trial.
        case several
    }

    package var help: String
    /// The default, for `--help`; nil without one.
    package var usual: String?
    package var example: String
    package var number = Number.each
    /// Whether a value may itself contain commas, so that a flag's text is not to be split there.
    package var keepsCommas = false
    /// Whether it is a part of the load, which must be the same when systems are compared.
    var isLoad = false
    /// A trial's values as the flag takes them; empty if the flag isn't needed.
    var values: @Sendable (PlannedTrial) -> [String] = { _ in [] }
    /// The words that this setting adds to the text that identifies a trial's settings (the cell's text).
    var cell: @Sendable (PlannedTrial) -> [String] = { _ in [] }
    var column: Metric?

    /// Formats a duration as a flag value, omitting the default.
    static func words(_ nanoseconds: UInt64, unless usual: UInt64) -> [String] {
        nanoseconds == usual ? [] : [DurationText.write(nanoseconds)]
    }

    /// Formats a duration for a cell's text, omitting the default.
    static func cell(_ name: String, _ nanoseconds: UInt64, unless usual: UInt64) -> [String] {
        nanoseconds == usual ? [] : ["\(name) \(Quantity.describe(nanoseconds: nanoseconds))"]
    }
}

extension PlannedTrial {
    /// Whether threads compete for a single lock, as they do unless told otherwise.
    var hasOneLock: Bool { subject.hasThreads && workload.keyCount == 1 }
}
