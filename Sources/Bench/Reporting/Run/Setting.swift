import ProtocolKit
import Records

/// A setting of trials as people read it: a table's column, and the caption of rows that share it.
struct Setting: Sendable {
    /// The column's title.
    let name: String
    /// The value for a table cell, or nil if the setting doesn't apply to the trial.
    let cell: @Sendable (PlannedTrial) -> String?
    /// The value as a phrase that needs no column title.
    let phrase: @Sendable (PlannedTrial) -> String?
    /// The numeric value, if the setting can be a chart's axis.
    let number: @Sendable (PlannedTrial) -> Double?

    /// The cell and the phrase for a trial that ran otherwise than planned; nil if the plan's are true.
    private var correction: @Sendable (TrialRecord) -> (cell: String, phrase: String)? = { _ in nil }

    /// The value for a table cell, as it was in a trial that has run.
    func cell(of record: TrialRecord) -> String? { correction(record)?.cell ?? cell(record.plan) }

    /// The value as a phrase, as it was in a trial that has run.
    func phrase(of record: TrialRecord) -> String? { correction(record)?.phrase ?? phrase(record.plan) }

    private init(
        _ name: String, cell: @escaping @Sendable (PlannedTrial) -> String?,
        phrase: (@Sendable (PlannedTrial) -> String?)? = nil,
        number: @escaping @Sendable (PlannedTrial) -> Double? = { _ in nil }
    ) {
        self.name = name
        self.cell = cell
        self.phrase = phrase ?? cell
        self.number = number
    }

    /// All settings, the system first. The load comes in the order in which a sentence names it.
    static let all: [Setting] = {
        let first: [TrialSetting] = [
            .systems, .nodes, .isolation, .durability, .connect, .clients, .population, .inFlight, .arrival, .rate,
            .shape,
        ]
        return (first + TrialSetting.all).uniqued().flatMap {
            ($0 == .clients ? [threads] : []) + [words(for: $0)].compactMap { $0 } + ($0 == .timeout ? [stretch] : [])
        }
    }()

    /// The system with its options.
    static let system = Setting("system", cell: \.variant)

    /// The factor by which slow surroundings have stretched the default timeouts.
    private static let stretch: Setting = {
        let text: @Sendable (PlannedTrial) -> String? = { plan in
            let factor = plan.pace.timeout(1)
            let isPaced = plan.paceMilliseconds != nil || plan.timeoutNanoseconds == plan.usualTimeoutNanoseconds
            return factor > 1 && isPaced ? "× \(factor)" : nil
        }
        return Setting("timeouts", cell: text, phrase: { text($0).map { "coordbench's default timeouts \($0)" } })
    }()

    private static let durability: Setting = {
        var setting = Setting(
            "durability", cell: { $0.subject.startsNodes ? $0.durability.rawValue : nil },
            phrase: { $0.subject.startsNodes ? Storage($0.durability).words : nil })
        setting.correction = { record in
            let (storage, asked) = (record.storage, record.plan.durability)
            if record.plan.subject.sharesServers || storage == .unknown { return (storage.rawValue, storage.words) }
            guard record.plan.subject.startsNodes, storage != Storage(asked) else { return nil }
            let reason =
                record.keepsNoLog
                ? "operations are not logged" : "\(asked.rawValue) on \(record.host?.fileSystem ?? "")"
            return ("\(storage.rawValue) (\(reason))", "\(storage.words) (\(reason))")
        }
        return setting
    }()

    private static let threads = Setting(
        "threads", cell: { $0.subject.hasConnections ? nil : "\($0.clients)" },
        phrase: { $0.subject.hasConnections ? nil : count($0.clients, "thread") },
        number: { $0.subject.hasConnections ? nil : Double($0.clients) })

    /// How a report shows a setting; nil if it has no column and no phrase.
    private static func words(for setting: TrialSetting) -> Setting? {
        switch setting {
        case .systems: system
        case .nodes:
            Setting(
                "nodes", cell: { $0.subject.takes(.nodes) ? "\($0.nodes)" : nil },
                phrase: { $0.subject.takes(.nodes) ? count($0.nodes, "node") : nil },
                number: { $0.subject.takes(.nodes) ? Double($0.nodes) : nil })
        case .isolation:
            Setting(
                "isolation", cell: { $0.subject.startsNodes ? $0.isolation.rawValue : nil },
                phrase: { $0.subject.startsNodes && $0.isolation == .shared ? "all nodes in one process" : nil })
        case .durability: durability
        case .connect:
            Setting(
                "servers", cell: { $0.subject.sharesServers ? $0.connect.joined(separator: " ") : nil },
                phrase: { $0.subject.sharesServers ? "at \($0.connect.joined(separator: " "))" : nil })
        case .clients:
            Setting(
                "clients", cell: { $0.subject.hasConnections ? "\($0.clients)" : nil },
                phrase: { $0.subject.hasConnections ? count($0.clients, "client") : nil },
                number: { $0.subject.hasConnections ? Double($0.clients) : nil })
        case .population:
            Setting(
                "groups of clients", cell: { $0.population?.map { "\($0)" }.joined(separator: " + ") })
        case .inFlight:
            Setting(
                "in flight", cell: { $0.subject.hasConnections ? "\($0.inFlight)" : nil },
                phrase: { plan in
                    guard plan.subject.hasConnections else { return nil }
                    return plan.inFlight == 1
                        ? "one operation at a time each" : "\(plan.inFlight) operations at a time each"
                },
                number: { $0.subject.hasConnections ? Double($0.inFlight) : nil })
        case .threads:
            Setting(
                "load from", cell: { $0.subject.hasConnections ? $0.generatorWords : nil }, phrase: \.generatorText,
                number: { $0.subject.hasConnections ? Double($0.generators) : nil })
        case .arrival:
            Setting(
                "arrival", cell: { !$0.subject.hasUsers ? nil : $0.arrivalName },
                phrase: { plan in
                    switch plan.arrival {
                    case .closed: plan.subject.hasConnections ? "closed loop" : nil
                    case .constant: "at regular intervals"
                    case .poisson: "at random times"
                    case .burst(let size, _): "\(size) at once"
                    case .trace(let trace): "arrivals of \(trace.path)"
                    }
                })
        case .rate:
            Setting(
                "offered", cell: { $0.offeredPerSecond.map(HumanUnits.rate) },
                phrase: { $0.offeredPerSecond.map { "\(HumanUnits.rate($0)) offered" } }, number: \.offeredPerSecond)
        case .shape:
            Setting(
                "shape", cell: { $0.shape == .steady ? nil : "\($0.shape)" })
        case .think:
            Setting(
                "think", cell: { $0.thinkText == "0" ? nil : $0.thinkText },
                phrase: { $0.thinkText == "0" ? nil : "think time \($0.thinkText)" },
                number: { Double($0.think.meanNanoseconds) })
        case .mix:
            Setting(
                "operations", cell: { $0.population == nil ? $0.mixWords : nil })
        case .keys:
            Setting(
                "keys", cell: { "\($0.workload.keys)" },
                phrase: { $0.workload.keys == .uniform ? nil : "key distribution \($0.workload.keys)" })
        case .keyCount:
            Setting(
                "key count", cell: { HumanUnits.count($0.workload.keyCount) },
                phrase: {
                    $0.subject.hasThreads || !$0.mixes(anyOf: $0.profile.kindsWithKeys)
                        ? nil : count($0.workload.keyCount, "key")
                },
                number: { Double($0.workload.keyCount) })
        case .valueSize:
            Setting(
                "value bytes", cell: { "\($0.workload.valueSize)" },
                phrase: {
                    $0.subject.hasConnections && $0.family == .consensus && TrialSetting.valueSize.matters(to: $0)
                        && $0.mixes(anyOf: $0.profile.kindsWithValues)
                        ? "values of \($0.workload.valueSize) bytes" : nil
                }, number: { if case .fixed(let bytes) = $0.workload.valueSize { Double(bytes) } else { nil } })
        case .transaction:
            Setting(
                "transaction", cell: { $0.workload.transaction.map { "\($0)" } },
                phrase: { $0.workload.transaction.map { "transactions of \($0)" } })
        case .hold:
            time("hold", \.workload.holdNanoseconds) {
                let isOverridden = $0.population?.allSatisfy { $0.holdNanoseconds != nil } == true
                return $0.subject.hasUsers && !isOverridden && ($0.family == .locks || $0.workload.holdNanoseconds > 0)
            }
        case .lease:
            time("lease", \.workload.leaseNanoseconds) { plan in
                plan.family == .locks && plan.workload.leaseNanoseconds != plan.usualLeaseNanoseconds
            }
        case .timeout:
            time("timeout", \.timeoutNanoseconds) {
                $0.timeoutNanoseconds != $0.usualTimeoutNanoseconds
            }
        case .duration:
            Setting(
                "window", cell: { DurationText.write($0.windowNanoseconds) },
                phrase: {
                    "\($0.requests == nil && !$0.followsEvents ? "" : "at most ")\(Quantity.describe(nanoseconds: $0.windowNanoseconds)) long"
                }, number: { Double($0.windowNanoseconds) })
        case .requests:
            Setting(
                "requests", cell: { $0.requests.map { HumanUnits.count($0) } },
                phrase: { $0.requests.map { "at most \(HumanUnits.count($0)) operations" } })
        case .faults:
            Setting(
                "faults", cell: { $0.faults.isEmpty ? nil : $0.faults.merged.map(\.words).joined(separator: ", ") })
        case .runtime:
            Setting(
                "runtime", cell: { $0.subject.startsNodes ? $0.runtimeName : nil },
                phrase: { $0.runsInSimulator ? "simulated" : nil })
        case .rtt: added("round trip", \.roundTripNanoseconds)
        case .jitter: added("jitter", \.jitterNanoseconds)
        case .retry: Setting("retry", cell: \.retryText, phrase: { $0.retryText.map { "retry \($0)" } })
        case .judge:
            Setting(
                "judged", cell: { $0.isJudged ? nil : "no" }, phrase: { $0.isJudged ? nil : "not judged" })
        case .keyPrefix, .warmUp, .findMax, .findMaxTolerance, .seed, .repetitions, .group, .question, .answer: nil
        case .syncLatency:
            given(setting) { $0.syncLatency?.slowShare ?? 0 > 0 ? nil : $0.syncLatency?.usualNanoseconds ?? 0 }
        case .bandwidth: given(setting) { $0.linkBytesPerSecond }
        case .diskBandwidth: given(setting) { $0.diskBytesPerSecond }
        case .capacity: given(setting) { $0.capacity?.perSecond }
        default: given(setting)
        }
    }

    private static func time(
        _ name: String, _ value: @escaping @Sendable (PlannedTrial) -> UInt64,
        where isShown: @escaping @Sendable (PlannedTrial) -> Bool
    ) -> Setting {
        Setting(
            name, cell: { isShown($0) ? HumanUnits.duration(Double(value($0))) : nil },
            phrase: { isShown($0) ? "\(name) \(HumanUnits.duration(Double(value($0))))" : nil },
            number: { Double(value($0)) })
    }

    private static func added(_ name: String, _ value: @escaping @Sendable (PlannedTrial) -> UInt64?) -> Setting {
        time(name, { value($0) ?? 0 }, where: { value($0) != nil })
    }

    /// A setting that is shown as its flag takes it, unless it has its default.
    private static func given(
        _ setting: TrialSetting, number: @escaping @Sendable (PlannedTrial) -> UInt64? = { _ in nil }
    ) -> Setting {
        let name = setting.name.replacing("-", with: " ")
        let text: @Sendable (PlannedTrial) -> String? = {
            setting.text(for: $0).flatMap { $0 == TrialSetting.usualText ? nil : $0 }
        }
        return Setting(
            name, cell: text, phrase: { text($0).map { "\(name) \($0)" } }, number: { number($0).map { Double($0) } })
    }

    private static func count(_ number: Int, _ thing: String) -> String {
        "\(HumanUnits.count(number)) \(thing)\(number == 1 ? "" : "s")"
    }
}

extension PlannedTrial {
    /// `put`, or `50 % get, 50 % put`.
    fileprivate var mixWords: String {
        let shares = workload.mix.shares
        let all = shares.reduce(0) { $0 + Double($1.weight) }
        if shares.count == 1 { return shares[0].kind }
        return shares.map { "\(MetricText.number((Double($0.weight) / all * 1_000).rounded() / 10)) % \($0.kind)" }
            .joined(separator: ", ")
    }

    /// A closed loop's pause as flags take it; `0` for none.
    fileprivate var thinkText: String {
        guard case .closed(let think) = arrival else { return "0" }
        if let thinkLaw { return "\(thinkLaw)" }
        return think == 0 ? "0" : DurationText.write(think)
    }
}

extension TimedFault {
    /// `kill leader at 3 s`
    var words: String {
        origin ?? cue?.text(of: text) ?? "\(text) at \(Quantity.describe(nanoseconds: afterNanoseconds))"
    }
}
