import Records
import UserText

extension Plan {
    /// The plan as a table, with its duration.
    package var text: String {
        let further = furtherSettings
        let header =
            ["#", "rep", "group", "system", "nodes", "durability", "load", "mix", "window"] + further.map(\.name)
        let rows = trials.map { trial in
            [
                "\(trial.number)", "\(trial.repetition)", trial.group, trial.variant, "\(trial.nodes)",
                trial.setsDurability ? trial.durability.rawValue : "-", trial.loadText,
                "\(trial.workload.mix)",
                (trial.requests.map { "\($0) operations or " } ?? "")
                    + Quantity.describe(nanoseconds: trial.windowNanoseconds),
            ] + further.map { $0.text(for: trial) ?? "-" }
        }
        let count = "\(trials.count) \(trials.count == 1 ? "trial" : "trials")"
        let most = interleavings.compactMap(\.goal?.mostWindows).max()
        let together = interleavings.filter { $0.places.count > 1 }.map {
            "\($0.places.lowerBound + 1) to \($0.places.upperBound)"
        }
        let turns = together.isEmpty ? "" : "measured in turns: \(together.joined(separator: ", "))\n"
        return (summary.isEmpty ? "" : Printable.lines(summary) + "\n\n") + TextTable(header: header, rows: rows).text
            + "\n\(turns)\(count), about \(Quantity.describe(nanoseconds: estimatedNanoseconds))"
            + (most.map { ", or up to \($0) times that until the throughput is precise" } ?? "")
            + (hasFurtherLosses ? ", and up to 10 minutes for each trial's further losses of power" : "")
            + wordsOfLaterTests
    }

    private var wordsOfLaterTests: String {
        if testsLocksLater { return ", and more to wait out a lease" + wordsOfRepeat }
        let testsRecovery = !hasFurtherLosses && trials.contains { $0.isFromFile && !$0.faults.isEmpty }
        return testsRecovery ? ", and up to a few minutes to test the recovery" : ""
    }

    private var wordsOfRepeat: String {
        guard trials.contains(where: \.isFromFile) else { return "" }
        if trials.contains(where: { $0.isDrill && $0.drillCheck != nil }) {
            return " and to run your commands up to three more times"
        }
        return trials.allSatisfy(\.lacksQuietDrill) ? "" : " and to repeat the faults"
    }

    private var testsLocksLater: Bool {
        trials.contains { $0.stakesLocks && ($0.isFromFile || $0.subject.sharesServers) }
    }

    /// The settings without a column of their own that a flag gives, or in which trials differ.
    private var furtherSettings: [TrialSetting] {
        let shown: Set<TrialSetting> = [
            .systems, .nodes, .durability, .population, .clients, .inFlight, .rate, .arrival, .mix, .duration,
            .requests,
        ]
        // Repetitions have other seeds by themselves.
        let first = trials.filter { $0.repetition == 1 }
        // What strikes running servers is shown even if a file gives it.
        let given = trials.contains(where: \.isDrill) ? given.union([.connect, .faults, .repeatDrill]) : given
        return TrialSetting.all.filter { setting in
            guard !shown.contains(setting) else { return false }
            let texts = Set(first.compactMap(setting.text(for:)))
            return texts.count > 1 || (given.contains(setting) && !texts.isSubset(of: [TrialSetting.usualText]))
        }
    }
}
