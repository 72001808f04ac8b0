import ProtocolKit
import Records
import Verification

/// The impact on one commit protocol of killing its coordinator at a named point, over all repetitions.
struct CoordinatorCrash {
    /// The system with the options in which it differs from the others.
    let system: String
    /// The options that all have in common.
    let sharedOptions: String
    /// Where the coordinator was killed, as the algorithm names it.
    let point: String
    /// Whether the coordinator reached the point and was killed.
    let isReached: Bool
    let verdict: Verdict
    let runs: Int
    // The following are medians over the repetitions, with times in nanoseconds. `absence` is the coordinator's
    // downtime, or nil if it didn't restart.
    let absence: Double?
    /// Parts of transactions whose participants had voted yes and didn't learn the outcome in time.
    let participants: Double
    /// The mean wait of a blocked participant.
    let wait: Double
    /// The part of the wait after the coordinator was reachable again.
    let waitAfterReturn: Double
    let accounts: Double
    /// How often other transactions ran into the locks on the blocked accounts.
    let locksMet: Double
    /// The longest time without an answer to any client.
    let silence: Double?

    /// All crashes at named points, in the order of the plan.
    static func all(of trials: [TrialRecord]) -> [CoordinatorCrash] {
        var places: [(system: String, point: String)] = []
        for trial in trials {
            guard let point = point(of: trial) else { continue }
            let place = (system: trial.plan.variant, point: point)
            if !places.contains(where: { $0 == place }) { places.append(place) }
        }
        let variants = places.compactMap { try? Variant(parsing: $0.system) }
        let shared = variants.first?.options.values.filter { option in
            variants.allSatisfy { $0.options[option.name] == option.value }
        }
        return places.map { place in
            CoordinatorCrash(
                place.system, without: Set(variants).count > 1 ? VariantOptions(shared ?? []) : VariantOptions(),
                place.point, trials.filter { $0.plan.variant == place.system && point(of: $0) == place.point })
        }
    }

    /// Where a trial's coordinator was to be killed; nil for every other trial.
    static func point(of trial: TrialRecord) -> String? {
        guard trial.plan.family == .commit else { return nil }
        return trial.plan.faults.lazy.compactMap { timed -> String? in
            guard case .killAt(_, let point)? = try? timed.fault(leader: NodeID(0)) else { return nil }
            return point
        }.first
    }

    private init(
        _ variant: String, without shared: VariantOptions, _ point: String, _ records: [TrialRecord]
    ) {
        func median(_ figure: (TrialRecord) -> Double?) -> Double? { records.compactMap(figure).sorted().median }
        func events(_ event: ProtocolEvent) -> Double { median { Double($0.count(of: event)) } ?? 0 }
        /// Converts a total in milliseconds to nanoseconds per blocked participant.
        func share(_ event: ProtocolEvent) -> Double {
            median { record in
                let participants = record.count(of: .participantBlocked)
                return participants == 0 ? nil : 1e6 * Double(record.count(of: event)) / Double(participants)
            } ?? 0
        }
        sharedOptions = shared.text
        if var own = try? Variant(parsing: variant) {
            own.options.values.removeAll { shared[$0.name] != nil }
            system = own.description
        } else {
            system = variant
        }
        self.point = point
        verdict = Verdict.combined(records.map(\.verdict))
        runs = records.count
        isReached = records.allSatisfy { $0.faults.allSatisfy { $0.failure == nil } }
        absence = median { record in
            guard record.faults.count > 1, record.faults[1].fault.hasPrefix("restart") else { return nil }
            return Double(record.faults[1].afterNanoseconds) - Double(record.faults[0].afterNanoseconds)
        }
        participants = events(.participantBlocked)
        wait = share(.blockedMilliseconds)
        waitAfterReturn = share(.blockedAfterReturnMilliseconds)
        accounts = events(.accountBlocked)
        locksMet = events(.blockedLockMet)
        silence = median { record in
            record.availability.filter { $0.fromNanoseconds > 0 }.map { Double($0.longestSilenceNanoseconds) }.max()
        }
    }

    // MARK: The table

    /// A row for each protocol and point.
    static func table(of crashes: [CoordinatorCrash]) -> Table {
        let titles: [(String, priority: Int)] = [
            ("protocol", 0), ("coordinator killed at", 0), ("participants blocked", 1), ("for", 1),
            ("after its return", 4), ("accounts locked", 2), ("locks met by others", 5), ("no service for", 3),
        ]
        let shared = crashes.first?.sharedOptions ?? ""
        return Table(
            caption: shared.isEmpty ? "" : "all with \(shared)",
            columns: titles.enumerated().map { place, title in
                Table.Column(title: title.0, isNumber: place > 1, priority: title.priority)
            } + [Table.Column(title: "verdict")],
            rows: crashes.map { crash in
                ([crash.system, crash.point] + crash.cells).map { Table.Cell(text: $0) } + [crash.judgement]
            })
    }

    private var cells: [String] {
        guard isReached else { return ["not reached"] + Array(repeating: "–", count: 5) }
        let silence = silence.map(HumanUnits.duration) ?? "–"
        guard participants > 0 else { return ["none", "–", "–", "–", "–", silence] }
        return [
            HumanUnits.number(participants), HumanUnits.duration(wait),
            waitAfterReturn < 1e6 ? "< 1 ms" : HumanUnits.duration(waitAfterReturn), HumanUnits.number(accounts),
            HumanUnits.number(locksMet), silence,
        ]
    }

    private var judgement: Table.Cell {
        Table.Cell(text: verdict.word, tone: verdict.isCorrect ? .good : verdict.isViolated ? .bad : .doubt)
    }

    // MARK: In words

    /// Describes each protocol's worst crash point.
    static func sentences(of crashes: [CoordinatorCrash]) -> [String] {
        let systems = crashes.filter(\.isReached).orderedGroups { $0.system }
        return systems.compactMap { system in system.members.max { $0.wait < $1.wait }?.sentence }
    }

    private var sentence: String {
        guard participants > 0 else { return "\(system) blocked no participant, wherever its coordinator was killed." }
        let basis = runs > 1 ? "median of \(runs) runs" : "measured once"
        let number = participants == 1 ? "1 participant" : "\(HumanUnits.number(participants)) participants"
        let locks = accounts == 1 ? "1 account" : "\(HumanUnits.number(accounts)) accounts"
        let cost = "\(number) waited for \(HumanUnits.duration(wait)), with \(locks) locked (\(basis))"
        guard let absence else { return "\(system) lost its coordinator at '\(point)' for good: \(cost)." }
        let crash = "killed at '\(point)' and away for \(HumanUnits.duration(absence))"
        return wait < Self.waitsForReturn * absence
            ? "\(system) goes on without its coordinator: \(crash), \(cost)."
            : "\(system) blocks until its coordinator returns: \(crash), \(cost)."
    }

    /// The fraction of the coordinator's downtime from which a wait counts as blocking until it returns.
    private static let waitsForReturn = 0.8
}
