import ProtocolKit

/// A setting of trials: a key in a scenario file and, spelt `--key`, a flag of `coordbench run`.
///
/// A setting's one declaration gives its parser, its help, its words in commands and reports, and its column. A new one
/// needs that declaration, in the list of its file, and a property of ``PlannedTrial``.
package struct TrialSetting: Sendable, Hashable, CustomStringConvertible {
    package enum Number: Sendable {
        /// One value per trial; a list produces a trial for each value.
        case each
        case one
        /// A list of values that all apply to one trial.
        case several
    }

    package let name: String
    /// Whether systems of a kind take it.
    var appliesTo: @Sendable (PlannedTrial.Subject) -> Bool = { _ in true }
    package let reading: SettingReading
    package let help: String
    /// The default, for `--help`; nil without one.
    package var usual: String?
    package let example: String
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

    /// All settings, in the order of `--help` and of the commands that repeat trials.
    package static let all = ofCluster + ofArrivals + ofOperations + ofTiming + ofEmulation + ofRun

    package static func named(_ name: String) -> TrialSetting? { all.first { $0.name == name } }

    package static func == (left: Self, right: Self) -> Bool { left.name == right.name }
    package func hash(into hasher: inout Hasher) { hasher.combine(name) }
    package var description: String { name }

    /// The flag's name without its dashes.
    package var flag: String { self == .faults ? "fault" : name }

    /// Whether the setting affects the given trial.
    package func matters(to trial: PlannedTrial) -> Bool { trial.subject.takes(self) && !trial.ignores(self) }

    /// The result of ``text(for:)`` for a setting that needs no flag.
    package static let usualText = "default"

    /// A trial's values as a flag takes them; nil if the setting doesn't affect the trial.
    package func text(for trial: PlannedTrial) -> String? {
        guard matters(to: trial) else { return nil }
        let values = values(trial)
        return values.isEmpty ? Self.usualText : values.joined(separator: "; ")
    }

    /// The words after `coordbench run SYSTEM` that run a trial again.
    package static func commandWords(for trial: PlannedTrial) -> [String] {
        // A typed mix would leave the extra writes out.
        let needed = all.filter { $0.matters(to: trial) && ($0 != mix || trial.extraWrites?.isEmpty != false) }
        return needed.flatMap { setting in
            setting.values(trial).flatMap { setting.name == judge.name ? ["--no-judge"] : ["--\(setting.flag)", $0] }
        }
    }

    /// The words that identify a trial's settings, in order. Default values are left out.
    package static func cellWords(for trial: PlannedTrial) -> [String] {
        all.flatMap { $0.cell(trial) }
    }

    /// Formats a duration as a flag value, omitting the default.
    static func words(_ nanoseconds: UInt64, unless usual: UInt64) -> [String] {
        nanoseconds == usual ? [] : [DurationText.write(nanoseconds)]
    }

    /// Formats a duration for a cell's text, omitting the default.
    static func cellWords(_ name: String, _ nanoseconds: UInt64, unless usual: UInt64) -> [String] {
        nanoseconds == usual ? [] : ["\(name) \(Quantity.describe(nanoseconds: nanoseconds))"]
    }
}

extension PlannedTrial {
    /// Returns the first load setting in which the trials differ, or nil if they have the same load.
    ///
    /// - Parameter ignored: settings that may differ.
    package func difference(from other: PlannedTrial, ignoring ignored: Set<TrialSetting> = []) -> TrialSetting? {
        TrialSetting.all.first { setting in
            setting.isLoad && !ignored.contains(setting)
                && (setting.values(self) != setting.values(other)
                    || (setting == .threads && ranks?.load.count != other.ranks?.load.count))
        }
    }
}
