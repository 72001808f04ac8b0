import InputFiles
import LoopbackRuntime
import ProtocolKit
import Records
import Workload

extension MatrixExpansion {
    /// The most clients of a simulated trial.
    private static let mostSimulatedClients = 1_024

    /// The matrix's faults in the order of their times, with each repetition, ending and node written out.
    func occurrences(in trial: PlannedTrial) throws(ScenarioError) -> [Placed<TimedFault>] {
        var given: [[Placed<TimedFault>]] = []
        for fault in matrix.faults {
            given.append(try Self.expand([fault]) { try $0.occurrences(within: trial.windowNanoseconds) })
        }
        var timed = try Self.joinHeals(of: given)
        try placeCues(of: &timed, in: trial)
        var expansion = FaultExpansion(nodes: trial.nodes, isSimulated: trial.runsInSimulator)
        return try Self.expand(timed.sorted { $0.value.afterNanoseconds < $1.value.afterNanoseconds }) {
            try expansion.expand($0)
        }
    }

    private static func expand(_ faults: [Placed<TimedFault>], by expand: (TimedFault) throws -> [TimedFault])
        throws(ScenarioError) -> [Placed<TimedFault>]
    {
        var all: [Placed<TimedFault>] = []
        for fault in faults {
            do {
                all += try expand(fault.value).map { Placed($0, at: fault.place) }
            } catch {
                throw ScenarioError("\(error)", at: fault.place)
            }
        }
        return all
    }

    /// Why a trial can't have a fault of this kind at this time; nil if it can.
    static func objection(to fault: TimedFault, in trial: PlannedTrial) -> String? {
        if let command = fault.command {
            if command.isEmpty { return "'\(fault)' has no command; write it as '10s run: systemctl restart etcd'" }
            guard trial.subject.hasConnections, !trial.runsInSimulator else {
                return "a command needs servers on sockets, and \(trial.variant) has none in this trial"
            }
        } else if trial.subject.sharesServers, fault.stopsClient {
            return
                "faults of clients need servers that coordbench starts; give the file a 'start', and leave connect out"
        } else if !trial.subject.startsNodes {
            return trial.subject.sharesServers
                ? "coordbench strikes only nodes that it starts; strike yours with a command, as in '10s run: COMMAND', or leave connect out"
                : "\(trial.variant) has no servers to inject a fault into"
        }
        guard fault.afterNanoseconds >= trial.windowNanoseconds else { return nil }
        return "'\(fault.text)' would occur after the window's end; it needs a --duration of more than "
            + DurationText.write(fault.afterNanoseconds)
    }

    /// Refuses the runtime, surroundings, faults and retries that a trial can't have. A slow disk makes `synced` the
    /// default durability.
    func checkEmulation(
        _ trial: inout PlannedTrial, _ one: TrialMatrix, _ system: ResolvedSystem, at place: ScenarioPlace
    ) throws(ScenarioError) {
        let entry = system.entry
        if !trial.subject.hasConnections { trial.retry = nil }
        if let objection = Self.objection(toRetriesOf: trial) {
            throw ScenarioError(objection, at: one.place(of: .retry) ?? place)
        }
        guard trial.subject.startsNodes else { return trial.leaveOutEmulation() }
        let faults = trial.faults.compactMap { timed in timed.form.map { (timed.text, $0) } }
        if !system.hasLinks(nodes: trial.nodes) {
            if let (text, _) = faults.first(where: \.1.delaysLink) {
                throw ScenarioError(
                    "\(trial.variant) has no links between servers that '\(text)' could slow down",
                    at: matrix.faults.first { $0.value.text == text }?.place ?? place)
            }
            // The plan refuses a flag that none of its trials takes.
            if trial.linkBytesPerSecond.take() != nil { trial.ignore(entry.service.ignoredSettings + [.bandwidth]) }
        }
        let hasSlowDisk = matrix.has(.syncLatency) || matrix.has(.diskBandwidth)
        let needsSyncs = trial.surroundings.disk != SlowDisk() || faults.contains(where: \.1.needsSyncs)
        if hasSlowDisk || needsSyncs, entry.cluster?.system.usesDisk == false {
            throw ScenarioError("\(trial.variant) has no disk that could be slow or fail", at: place)
        }
        if hasSlowDisk || needsSyncs, matrix.durability.isEmpty || !trial.setsDurability { trial.durability = .synced }
        let hasChoice = trial.setsDurability && entry.file == nil && entry.cluster?.system.usesDisk != false
        if trial.losesPower, hasChoice, matrix.durability.isEmpty { trial.durability = .synced }
        guard !needsSyncs || trial.durability == .synced else {
            throw ScenarioError(
                "a slow or failing disk needs durability synced, not \(trial.durability.rawValue)",
                at: one.place(of: .durability) ?? place)
        }
        if trial.runsInSimulator {
            guard let objection = objection(toSimulating: trial, one, entry) else { return }
            throw ScenarioError("\(trial.variant): \(objection)", at: one.place(of: .runtime) ?? place)
        }
        // An outside system's deployment says itself whether it can erase a disk.
        let own = faults.filter { !$1.takesData || (system.outside == nil && !canTakeData(by: $1, in: trial, system)) }
        if let (text, fault) = own.first(where: { !$1.isForRealNodes && !$1.isEmulated }) {
            var synced = trial
            synced.durability = .synced
            if fault.takesData, canTakeData(by: fault, in: synced, system) {
                throw ScenarioError("\(trial.variant) needs --durability synced for '\(text)'", at: place)
            }
            throw ScenarioError(
                "only the simulator can inject '\(text)'" + advice(onSimulating: fault, in: trial, one, system),
                at: matrix.faults.first { $0.value.text == text }?.place ?? place)
        }
        guard trial.surroundings != Surroundings() || faults.contains(where: \.1.isEmulated) || trial.losesPower,
            let objection = objection(toEmulatingIn: trial, system)
        else { return }
        throw ScenarioError("\(trial.variant): \(objection)", at: place)
    }

    /// The default of `--duration`, if the faults need more than the usual one.
    var windowForFaults: UInt64? {
        let faults = matrix.faults.map(\.value)
        if faults.first?.cue != nil { return FaultCue.usualWindowNanoseconds }
        guard let end = faults.map(\.end).max(), end <= .seconds(3_600) else { return nil }
        // Real servers take seconds to lose power, and to recover.
        if faults.contains(where: \.cutsPower) { return end + .seconds(hasOtherSystems ? 18 : 7) }
        let usual = TrialDefaults.windowNanoseconds
        let fits = faults.allSatisfy { $0.end < usual || ($0.origin != nil && $0.end == usual) }
        return fits ? nil : end + usual
    }

    /// The window in which the clients of a system file get over its last fault.
    func windowForWaits(of trial: PlannedTrial, hasHosts: Bool) -> UInt64 {
        let faults = matrix.faults.map(\.value)
        guard faults.allSatisfy({ $0.cue == nil && $0.origin == nil }), let end = faults.map(\.end).max(),
            end <= .seconds(3_600)
        else { return trial.windowNanoseconds }
        var window = trial.windowNanoseconds
        // Hosts drop packets in silence, so a request may wait for its whole timeout.
        if hasHosts { window = max(window, end + TrialDefaults.timeoutNanoseconds + .seconds(2)) }
        // A lock whose release is lost stays held for its lease.
        let lease = trial.workload.leaseNanoseconds
        guard trial.isFromFile, trial.family == .locks, lease <= PlannedTrial.longestLeaseWait,
            !faults.contains(where: \.strikesHolder)
        else { return window }
        return max(window, end + lease + .seconds(3))
    }

    /// A stale read needs hot keys, but the load would overwrite those before a loss of power shows an older loss.
    func addColdKeys(to one: inout TrialMatrix, of entries: [CatalogueEntry]) throws(ScenarioError) {
        let areStores = entries.allSatisfy {
            $0.service.profile.overwrites?.isEmpty == false && $0.client?.loadDefaults.keyCount == nil
        }
        guard areStores, entries.contains(where: { $0.file != nil }), matrix.faults.contains(where: \.value.cutsPower),
            !one.has(.keys), !one.has(.keyCount)
        else { return }
        try one.setUnlessGiven(.keys, to: "hotspot:0.004,0.5")
    }

    /// Each loss of power leaves about thirty transfers in doubt, which the final balances must tell apart. Further
    /// losses may follow the window.
    func addAccounts(to one: inout TrialMatrix, of entries: [CatalogueEntry]) throws(ScenarioError) {
        var needed = entries.compactMap { $0.client?.accountsUnderFaults }.max()
        // While a node is silent, each user leaves another transfer in doubt with each timeout.
        let isLong = matrix.faults.contains { $0.value.silenceNanoseconds > .seconds(2) }
        if isLong, entries.allSatisfy(\.service.hasSummedWrites), hasFile { needed = max(needed ?? 0, 1_024) }
        // Further accounts of a running bank may be in use.
        if let needed, !matrix.faults.isEmpty, one.connect.isEmpty {
            try one.setUnlessGiven(.keyCount, to: "\(needed)")
        }
        let losses = matrix.faults.count(where: \.value.cutsPower)
        guard losses > 0, entries.allSatisfy(\.service.hasSummedWrites), hasFile else { return }
        try one.setUnlessGiven(.keyCount, to: "\(128 * min(losses + 3, 8))")
    }

    /// While a node is down, the load would rewrite every account. That would hide what the node has lost.
    func addQuietAccounts(to trial: inout PlannedTrial, _ one: TrialMatrix, beside entries: [CatalogueEntry]) {
        guard entries.allSatisfy(\.service.hasSummedWrites), !matrix.faults.isEmpty else { return }
        let count = trial.workload.keyCount
        guard !trial.connect.isEmpty else {
            let hasReplicas = entries.contains {
                $0.file != nil && one.nodes.first?.value ?? $0.descriptor.defaultNodes > 1
            }
            if hasReplicas { trial.workload.quietAccounts = count..<count + 64 }
            return
        }
        // A product's bank has a share of the accounts on each server.
        guard entries.contains(where: { $0.file != nil || $0.client?.outside == nil }) else { return }
        let distributions = [trial.workload.keys] + (trial.population ?? []).compactMap(\.keys)
        let hasAccountForEachUser = distributions.contains { if case .conflict = $0 { true } else { false } }
        let leastBusy = hasAccountForEachUser ? trial.clients * trial.inFlight + 1 : 0
        // Further accounts of a running bank may be in use.
        let quiet = min(count / 2, 256, count - leastBusy)
        if quiet >= 32 {
            trial.workload.quietAccounts = count - quiet..<count
        } else if trial.connect.count > 1 {
            trial.workload.quietAccounts = count..<count
        }
    }

    /// Whether any of the systems is from a file. Its needs then set the load of all, or they couldn't be compared.
    var hasFile: Bool { matrix.systems.contains { (try? catalogue.entry(named: $0.value.system))?.file != nil } }

    private var hasOtherSystems: Bool {
        matrix.systems.contains { (try? catalogue.entry(named: $0.value.system))?.cluster == nil }
    }

    /// Whether a node of ours on sockets can start again after a fault that takes its data.
    private func canTakeData(by fault: Fault, in trial: PlannedTrial, _ system: ResolvedSystem) -> Bool {
        guard trial.durability == .synced, trial.isolation == .processes, catalogue.job == nil else { return false }
        return fault.powerLoss != nil || system.own?.faultModel(nodes: trial.nodes).replacesNodes == true
    }

    /// The end of the sentence that only the simulator has a fault.
    private func advice(onSimulating fault: Fault, in trial: PlannedTrial, _ one: TrialMatrix, _ system: ResolvedSystem)
        -> String
    {
        let listing = "see 'coordbench list faults'"
        if system.outside != nil, case .tornWrite(let node) = fault {
            return "; write 'power-off \(node) torn', or \(listing)"
        }
        if let objection = objection(toSimulating: trial, one, system.entry) { return ", and \(objection); \(listing)" }
        return hasOtherSystems
            ? " into \(trial.variant); run that apart from the real systems, with --runtime simulator"
            : "; add --runtime simulator, or \(listing)"
    }

    private static func objection(toRetriesOf trial: PlannedTrial) -> String? {
        guard let rule = trial.retry, rule.needsOpenLoop else { return nil }
        if trial.isClosedLoop { return "retry \(rule) needs an open loop; give a rate" }
        guard case .hedge = rule, !trial.mixes(anyOf: trial.profile.readingKinds) else { return nil }
        let reads = trial.profile.readingKinds
        guard !reads.isEmpty else { return "none of its operations can be sent twice at once, so it has none to hedge" }
        return
            "only a \(reads.joined(separator: " or ")) can be sent twice at once, and the mix \(trial.workload.mix) has none to hedge"
    }

    private func objection(toSimulating trial: PlannedTrial, _ one: TrialMatrix, _ entry: CatalogueEntry) -> String? {
        guard entry.cluster != nil else { return "only coordbench's own algorithms run in the simulator" }
        if entry.cluster?.system.linksOnDemand == true, trial.linkBytesPerSecond != nil {
            return "the simulator has no bandwidth for links that are made on first use"
        }
        if trial.faults.contains(where: { $0.command != nil }) { return "the simulator takes no 'run:' fault" }
        if catalogue.job != nil { return "the simulator runs in one process; start it without MPI" }
        if trial.clients > Self.mostSimulatedClients {
            return "the simulator takes at most \(Self.mostSimulatedClients) clients"
        }
        let lacking: [(setting: TrialSetting, isGiven: Bool)] = [
            (.threads, trial.threads != nil), (.isolation, trial.isolation == .shared), (.findMax, trial.search != nil),
            (.judge, !trial.isJudged),
        ]
        return lacking.first(where: \.isGiven).map { "the simulator doesn't take \($0.setting.name)" }
    }

    private func objection(toEmulatingIn trial: PlannedTrial, _ system: ResolvedSystem) -> String? {
        let subject = "slow links, slow disks, a capacity, and faults of disks, links and clients"
        if catalogue.job != nil { return "\(subject) need a run without MPI" }
        if trial.isolation == .shared { return "\(subject) need isolation processes" }
        return system.outside != nil && system.slowable == nil ? "its deployment can't emulate \(subject)" : nil
    }
}

extension Fault {
    fileprivate var takesData: Bool { if case .wipe = self { true } else { powerLoss != nil } }

    fileprivate var delaysLink: Bool {
        switch self {
        case .delay, .clog: true
        default: false
        }
    }

    fileprivate var needsSyncs: Bool {
        switch self {
        case .slowDisk, .syncError, .diskFull, .lostSuffix, .tornWrite, .bitFlip, .misdirectedWrite: true
        default: false
        }
    }
}

extension PlannedTrial {
    /// Resets the settings that only a trial with its own nodes has.
    fileprivate mutating func leaveOutEmulation() {
        (isSimulated, roundTripNanoseconds, jitterNanoseconds, linkBytesPerSecond) = (nil, nil, nil, nil)
        (regions, syncLatency, diskBytesPerSecond, capacity) = (nil, nil, nil, nil)
    }
}

extension TimedFault {
    /// Also true of a phrase such as `kill holder for 1s`, which is yet to be expanded.
    var strikesHolder: Bool { text.split(separator: " ").dropFirst().first == "holder" }
}
