import Harness
import InputFiles
import ProtocolKit
import Records

/// One trial of a search: a load, and episodes of faults.
struct Round: Sendable {
    typealias Flags = [TrialSetting: [String]]

    /// The system with its options, as `run` takes it.
    var system: String
    var flags: Flags
    var episodes: [Episode] = []
    /// Nil for the ordinary load. Otherwise players send commands, and these kinds of fault come on top of the episodes.
    var commandFaults: [FaultKind]?
    /// Whether it repeats a round that the machine or a short timeout may have spoilt.
    var isRepeat = false

    var steps: [FaultStep] { episodes.flatMap(\.self) }

    /// The faults without their endings.
    var strikes: Int { steps.count { !$0.action.isEnding } }

    /// The value of a flag that takes a time; nil if the round doesn't set it.
    func duration(of setting: TrialSetting) -> UInt64? { flags[setting]?.first.flatMap { Quantity.duration($0) } }

    private var fields: [(field: TrialSetting, values: [String])] {
        let hasLetters = steps.contains { $0.cue.leaderLetter != nil }
        var all = flags
        all[.faults] = steps.map { $0.text(withLetters: hasLetters) }
        all[.warmUp] = ["0s"]
        if steps.isEmpty { all[.duration] = ["2s"] }
        if all[.duration] == [DurationText.write(FaultCue.usualWindowNanoseconds)] { all[.duration] = nil }
        let settings = TrialSetting.all.filter { $0 != .faults } + [.faults]
        return settings.compactMap { setting in all[setting].map { (field: setting, values: $0) } }
    }

    /// The command line that runs it.
    var words: [String] {
        ["coordbench", "run", system]
            + fields.flatMap { setting, values in values.flatMap { ["--\(setting.flag)", $0] } }
    }

    func plan(in catalogue: SystemCatalogue) throws -> PlannedTrial {
        let trials = try RunRequest(arguments: [system], flags: fields).plan(catalogue: catalogue).trials
        guard trials.count == 1, !RunRequest.isFile(system) else {
            throw ScenarioError(
                "torture takes systems and no scenario, with one value for each flag and option",
                at: .commandLine(system))
        }
        return trials[0]
    }

    /// The same round with waits that only a system which is stuck exceeds.
    var patient: Round {
        var round = self
        round.isRepeat = true
        for (setting, least) in [
            (TrialSetting.timeout, UInt64.seconds(2)), (.duration, FaultCue.usualWindowNanoseconds),
        ] {
            guard let own = duration(of: setting), own < least else { continue }
            round.flags[setting] = [DurationText.write(least)]
        }
        return round
    }
}

/// The result of a round.
struct RoundOutcome: Sendable {
    let round: Round
    /// Nil for a round of commands, and for one that didn't run to its end.
    var record: TrialRecord?
    var faults: [FaultRecord] = []
    var leaders: [LeaderSighting] = []
    var defect: Defect?
    /// Whether a node was asked for its whole `start-timeout`, and never served.
    var lacksNode = false
    /// Why the round isn't proved, if the system may be to blame.
    var doubt: String?
    var error: (any Error)?
    /// The time from the start of its servers to its verdict.
    var nanoseconds: UInt64 = 0
    var isProved = false
    var isCancelled = false
    var wasStarved = false
    /// Whether another round ran beside it.
    var hadCompany = false
    var hasNodeData = false
    var tally = CommandTally()
    /// The folder that a round of commands has kept.
    var folder: String?
}

extension RoundOutcome {
    init(_ round: Round, _ seen: Observations) {
        self.init(round: round)
        let record = Assessment.record(of: seen)
        self.record = record
        faults = record.faults
        leaders = seen.leaders
        hasNodeData = seen.hasNodeData
        wasStarved = seen.servers?.hasRelayLagged == true
        lacksNode = seen.servers?.absence != nil
        isCancelled = record.isInterrupted
        defect = seen.defect
        doubt = seen.doubt
        isProved = record.verdict.isCorrect && defect == nil && !isCancelled
    }
}
