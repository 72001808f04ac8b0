import InputFiles
import Placement
import ProtocolKit
import Records
import Workload

/// Makes the trials of one matrix: for every combination of settings a cell with one trial for each system.
///
/// A combination is a matrix with one value per setting.
struct MatrixExpansion {
    let matrix: TrialMatrix
    private let group: String
    let catalogue: SystemCatalogue
    let servers: KnownServers
    let traces: TraceFile.Cache

    private static let mostThreads = 1_024

    init(
        _ matrix: TrialMatrix, group: String, catalogue: SystemCatalogue, servers: KnownServers, traces: TraceFile.Cache
    ) throws(ScenarioError) {
        var matrix = matrix
        matrix.connect = try matrix.addresses(in: catalogue)
        for place in matrix.systems.indices {
            matrix.systems[place].value.system = catalogue.spelling(of: matrix.systems[place].value.system)
        }
        self.matrix = matrix
        self.traces = traces
        self.group = matrix.group.first?.value ?? group
        self.catalogue = catalogue
        self.servers = servers
    }

    /// The cells in the order that ``Plan`` states. Settings that don't apply to a system (the durability of a lock
    /// among threads) don't multiply its trials.
    func cells() throws(ScenarioError) -> [[PlannedTrial]] {
        let systems = try systemNames().map(resolve)
        let entries = systems.map(\.value.entry)
        var seen: Set<PlannedTrial> = []
        var cells: [[PlannedTrial]] = []
        for var one in try matrix.combinations() {
            if one.mix.isEmpty, one.population.isEmpty, let shared = Self.sharedMix(of: entries) {
                one.mix = [Placed(shared, at: .builtIn)]
            }
            try addColdKeys(to: &one, of: entries)
            try addAccounts(to: &one, of: entries)
            if !one.has(.keys),
                let shared = Self.sharedKeyCount(
                    of: entries, hasFaults: !matrix.faults.isEmpty, connects: !one.connect.isEmpty)
            {
                try one.setUnlessGiven(.keyCount, to: "\(shared)")
            }
            if one.durability.isEmpty, one.connect.isEmpty, let shared = Self.sharedDurability(of: entries) {
                one.durability = [Placed(shared, at: .builtIn)]
            }
            // Balancers get one rate, so that they can be compared. Running servers have options of their own.
            let capacities = systems.compactMap { pool(of: $0.value, one)?.capacityPerSecond }
            let capacity = one.connect.isEmpty ? capacities.min() : nil
            var cell: [PlannedTrial] = []
            for system in systems {
                var trial = try trial(of: system.value, at: system.place, one, capacity: capacity)
                addQuietAccounts(to: &trial, one, beside: entries)
                if seen.insert(trial).inserted { cell.append(trial) }
            }
            if !cell.isEmpty { cells.append(cell) }
        }
        return cells
    }

    /// The servers behind a balancer; nil for other systems.
    private func pool(of system: ResolvedSystem, _ one: TrialMatrix) -> Roster? {
        let (range, usual) = (system.entry.descriptor.nodeRange, system.entry.descriptor.defaultNodes)
        let nodes = min(max(one.nodes.first?.value ?? usual, range.lowerBound), range.upperBound)
        return system.own?.roster(nodes: nodes).flatMap { $0.degrades ? $0 : nil }
    }

    /// The default mix that all systems can run, if their own differ. Only systems under one load can be ranked.
    private static func sharedMix(of entries: [CatalogueEntry]) -> String? {
        let mixes = entries.map(\.service.defaultMix).uniqued()
        guard mixes.count > 1, Set(entries.map(\.service.name)).count == 1 else { return nil }
        return mixes.first { mix in
            entries.allSatisfy { (try? OperationMix(parsing: mix, allowedKinds: $0.service.kinds)) != nil }
        }
    }

    /// The default number of keys of the others, if that of a system file differs.
    ///
    /// Few operations may get through a fault, and a stale read shows only on a key that one of them has written.
    /// On running servers no system gets more than its default, because further accounts of a bank may be in use.
    private static func sharedKeyCount(of entries: [CatalogueEntry], hasFaults: Bool, connects: Bool) -> Int? {
        guard entries.contains(where: { $0.file != nil }), Set(entries.map(\.service.name)).count == 1,
            let mix = try? OperationMix(parsing: entries[0].service.defaultMix)
        else { return nil }
        if hasFaults, entries.contains(where: { $0.client?.loadDefaults.keyCount == nil }) { return 16 }
        let usual = WorkloadOptions(mix: mix).keyCount
        let counts = entries.sorted { $0.file == nil && $1.file != nil }.map {
            $0.client?.loadDefaults.keyCount ?? usual
        }
        guard Set(counts).count > 1 else { return nil }
        return connects ? counts.min() : counts[0]
    }

    /// The durability that all systems have, if an outside system's default differs from ours.
    private static func sharedDurability(of entries: [CatalogueEntry]) -> Durability? {
        let lists = entries.compactMap { $0.client?.outside?.durabilities }.filter { !$0.isEmpty }
        return lists.joined().first { durability in
            lists.allSatisfy { $0.contains(durability) } && durability != .buffered
        }
    }

    // MARK: Systems

    private func resolve(_ name: Placed<Variant>) throws(ScenarioError) -> Placed<ResolvedSystem> {
        do {
            return Placed(try ResolvedSystem(catalogue.entry(named: name.value.system), name.value), at: name.place)
        } catch CatalogueError.wrongFile(let error) {
            throw error
        } catch {
            throw ScenarioError("\(error)", at: name.place)
        }
    }

    private func subject(_ name: Placed<Variant>, _ entry: CatalogueEntry) throws(ScenarioError) -> PlannedTrial.Subject
    {
        guard let address = matrix.connect.first else {
            if entry.subject.sharesServers, entry.file != nil {
                throw ScenarioError(
                    "\(name.value) has no start: for its nodes; add one, or name running servers with --connect",
                    at: name.place)
            }
            if entry.subject.sharesServers {
                throw ScenarioError(
                    "\(name.value) runs elsewhere: say where with connect: host:port, or --connect", at: name.place)
            }
            if let prefix = matrix.keyPrefix.first {
                throw ScenarioError(
                    "key-prefix goes with connect; without it \(name.value) has servers of its own", at: prefix.place)
            }
            return entry.subject
        }
        if !entry.subject.hasConnections {
            throw ScenarioError("\(name.value) can't be reached through connect; it has no servers", at: address.place)
        }
        return .external
    }

    // MARK: Trials

    private func trial(
        of system: ResolvedSystem, at place: ScenarioPlace, _ given: TrialMatrix, capacity: Double?
    ) throws(ScenarioError) -> PlannedTrial {
        let (name, entry) = (Placed(system.variant, at: place), system.entry)
        let subject = try subject(name, entry)
        var one = given
        let nodes = try nodes(one, of: system, at: place, subject)
        if pool(of: system, one) != nil { one.fillBalancingDefaults(capacity: capacity) }
        var trial = PlannedTrial(
            variant: "\(system.shownVariant)", subject: subject, family: entry.descriptor.family,
            nodes: nodes, workload: WorkloadOptions(mix: try mix(one, entry)))
        (trial.group, trial.systemFile) = (group, entry.file)
        trial.profile = entry.service.profile
        trial.connect = matrix.connect.map(\.value)
        one.apply(to: &trial)
        entry.client?.loadDefaults.apply(to: &trial.workload, unlessGivenIn: one)
        if one.inFlight.isEmpty, let depth = entry.client?.loadDefaults.inFlight { trial.inFlight = depth }
        trial.workload.seed = trial.seed
        if !one.has(.duration), let window = windowForFaults { trial.windowNanoseconds = window }
        if !one.has(.duration) {
            trial.windowNanoseconds = windowForWaits(of: trial, hasHosts: system.outside?.hasHosts == true)
        }
        if subject.hasThreads, one.clients.isEmpty { trial.clients = TrialDefaults.threads }
        // Each client may need a process of its own, so that a fault can strike it.
        let strikesHolder = matrix.faults.contains(where: \.value.strikesHolder)
        if strikesHolder, hasFile, one.clients.isEmpty { trial.clients = 4 }
        try setArrivals(of: &trial, one)
        try setPopulation(of: &trial, one, entry)
        trial.ignore(entry.service.ignoredSettings)
        if !TrialSetting.transaction.matters(to: trial) { trial.workload.transaction = nil }
        trial.faults = try faults(trial, system)
        try normalise(&trial, one, entry)
        let stakesEachKind = trial.losesPower || (trial.isFromFile && trial.faults.contains(where: \.threatensState))
        if matrix.mix.isEmpty, stakesEachKind { trial.extraWrites = system.outside?.extraWrites }
        let threads = min(one.threads.first?.value ?? 1, trial.clients)
        if threads > 1, TrialSetting.threads.matters(to: trial) { trial.threads = threads }
        try checkEmulation(&trial, one, system, at: place)
        setPace(of: &trial, one, entry, name.value)
        try checkConcurrency(trial, one)
        try checkResources(trial, one, entry)
        if let group = trial.population?.first(where: { $0.holdNanoseconds != nil }),
            !TrialSetting.hold.matters(to: trial)
        {
            throw ScenarioError("hold has no effect on \(trial.variant); leave it out of '\(group)'", at: name.place)
        }
        // The pace changes the system's timeouts, and so what it can serve.
        let paced = trial.paceMilliseconds == nil ? system : try? catalogue.resolve(trial)
        let own = subject.startsNodes ? paced?.own?.objection(to: trial.workload) : nil
        if let objection = own ?? system.outside?.objection(to: trial) {
            throw ScenarioError("\(trial.variant): \(objection)", at: name.place)
        }
        return trial
    }

    /// A trial's faults, checked against its nodes, clients and window, and against the algorithm's roles and crash
    /// points.
    private func faults(_ trial: PlannedTrial, _ system: ResolvedSystem) throws(ScenarioError) -> [TimedFault] {
        guard !matrix.faults.isEmpty else { return [] }
        // A system that can only be planned is taken to have a leader.
        let roles =
            system.roles(nodes: trial.nodes)
            ?? ClusterRoles(fixed: Array(repeating: [], count: trial.nodes), hasLeader: true)
        let faults = try occurrences(in: trial)
        // The leader isn't known yet, so take a node that no fault names by its number.
        let numbered = faults.flatMap { (try? $0.value.fault(leader: NodeID(.max)))?.nodes ?? [] }
        let leader = (0..<trial.nodes).map { NodeID(UInt32($0)) }.first { !numbered.contains($0) }
        var resolver = FaultResolver(roles, firstLeader: leader ?? NodeID(0))
        var roster = roles.roster
        for fault in faults {
            func refuse(_ reason: String) -> ScenarioError { ScenarioError(reason, at: fault.place) }
            if let objection = Self.objection(to: fault.value, in: trial) { throw refuse(objection) }
            if let objection = Self.objection(toCueOf: fault.value, in: trial, roles) { throw refuse(objection) }
            if fault.value.isAimedAtLeader { resolver.noteCommand(aimedAt: leader ?? NodeID(0)) }
            guard fault.value.command == nil else { continue }
            if fault.value.namesHolder, !system.entry.service.hasHolders {
                throw refuse("\(trial.variant) isn't a lock service, so it has no holder")
            }
            if fault.value.form?.isCut == true, FaultResolver.roles(in: fault.value.text).contains("holder") {
                throw refuse("a cut can't name the holder; cut off a client, as in 'partition c0|rest'")
            }
            if fault.value.form?.powerLoss != nil, FaultResolver.roles(in: fault.value.text).contains("holder") {
                throw refuse("only nodes lose power, and the holder is a client; write 'pause holder', or name a node")
            }
            if trial.nodes == 1, case .oneWay? = fault.value.form, fault.value.text.contains("rest") {
                throw refuse(
                    "\(trial.variant) has one node here, so '\(fault.value.text)' has no link to cut; see --nodes")
            }
            if trial.nodes == 1, case .delay? = fault.value.form {
                throw refuse(
                    "\(trial.variant) has one node here, so no link between nodes; --rtt slows its clients' links")
            }
            if fault.value.namesHolder, fault.value.form == .client(0, .kill), system.own != nil {
                let advice = hasFile ? "" : ", or name a client, as in 'kill c0'"
                throw refuse("'kill holder' is for system files; write 'pause holder'" + advice)
            }
            let resolved: Fault
            do throws(FaultTextError) {
                resolved = try resolver.rehearse(NodeLetters(nodes: trial.nodes).numbered(fault.value.text(holder: 0)))
                try resolved.check(against: system.entry.cluster?.system.crashPoints ?? [])
            } catch {
                throw refuse("\(trial.variant): \(error)")
            }
            if case .order(let order) = resolved {
                if let objection = Roster.objection(toKindOf: order, by: roster) ?? roster?.objection(to: order) {
                    throw refuse("\(trial.variant) can't do '\(fault.value.text)': \(objection)")
                }
                roster?.note(order)
            }
            if let named = fault.value.form,
                named.nodes.contains(where: { Int($0.rawValue) >= trial.nodes })
            {
                throw refuse("'\(fault.value.text)' names a node that isn't there; there are \(trial.nodes), from 0")
            }
            if let client = fault.value.form?.clients.first(where: { $0 >= trial.clients }) {
                throw refuse("'\(fault.value.text)' names client c\(client); there are \(trial.clients), from c0")
            }
            if trial.isolation == .shared, case .pause? = fault.value.form {
                throw refuse("nodes that share a process can't be paused; take isolation processes")
            }
        }
        return faults.map(\.value)
    }

    /// Resets the settings that don't apply to the trial's subject, so that they don't look like choices.
    private func normalise(
        _ trial: inout PlannedTrial, _ one: TrialMatrix, _ entry: CatalogueEntry
    ) throws(ScenarioError) {
        switch trial.subject {
        case .cluster:
            if entry.cluster?.system.usesDisk == false {
                if let wanted = one.durability.first, wanted.value != .memory, wanted.place != .builtIn {
                    throw ScenarioError(
                        "\(trial.variant) keeps nothing on disk; leave durability out or take memory", at: wanted.place)
                }
                trial.durability = .memory
            }
            guard let possible = entry.client?.outside?.durabilities else { break }
            if one.durability.isEmpty || possible.isEmpty { trial.durability = possible.first ?? .memory }
            if possible.isEmpty { trial.isDurabilityUnknown = true }
            guard possible.isEmpty || possible.contains(trial.durability), trial.isolation == .processes else {
                let names =
                    possible.isEmpty ? "" : ", with durability " + possible.map(\.rawValue).joined(separator: " or ")
                throw ScenarioError("\(trial.variant) runs in processes of its own\(names)", at: matrix.place)
            }
        case .external:
            trial.isolation = .processes
            trial.nodes = trial.connect.count
            // For other systems, one address may stand for a whole cluster.
            if entry.client?.runsOnRedis == true, let address = matrix.connect.first {
                try check(Placed(trial.nodes, at: address.place), entry.descriptor)
            }
            try setDurability(of: &trial, one)
        case .threads: try normaliseThreads(&trial, one, guardsValue: entry.service == .threadLock)
        case .function:
            guard PlacementPlan.keyRange.contains(trial.workload.keyCount) else {
                throw ScenarioError(
                    "\(trial.variant) needs at least \(PlacementPlan.keyRange.lowerBound) keys to place, and takes at most \(PlacementPlan.keyRange.upperBound)",
                    at: one.place(of: .keyCount) ?? matrix.place)
            }
            (trial.isolation, trial.durability, trial.inFlight) = (.shared, .memory, 1)
            if one.clients.isEmpty || !TrialSetting.clients.matters(to: trial) { trial.clients = 1 }
            // More clients than that are meant for the servers in the same run.
            trial.clients = min(trial.clients, Self.mostThreads)
            if !one.has(.keyCount) { trial.workload.keyCount = TrialDefaults.placedKeys }
        }
    }

    /// Sets the durability that the external servers report.
    private func setDurability(of trial: inout PlannedTrial, _ one: TrialMatrix) throws(ScenarioError) {
        guard let address = trial.connect.first, let identity = servers[address], let real = identity.durability,
            trial.connect.allSatisfy({ servers[$0]?.durability == real })
        else {
            trial.isDurabilityUnknown = true
            return
        }
        if let wanted = one.durability.first, wanted.value != real {
            throw ScenarioError(
                "the durability of \(identity.title) at \(address) is \(real.rawValue), not \(wanted.value.rawValue); leave it out, or "
                    + "change the server's configuration", at: wanted.place)
        }
        trial.durability = real
    }

    private func nodes(
        _ one: TrialMatrix, of system: ResolvedSystem, at place: ScenarioPlace, _ subject: PlannedTrial.Subject
    ) throws(ScenarioError) -> Int {
        if one.nodes.isEmpty, let outside = system.outside { return outside.usualMembers }
        let given = subject.takes(.nodes) ? one.nodes.first : nil
        if let given { try check(given, system.entry.descriptor) }
        let count = given?.value ?? system.entry.descriptor.defaultNodes
        do throws(OptionError) {
            if subject.startsNodes { try system.own?.check(nodes: count) }
        } catch {
            throw ScenarioError("\(system.variant) on \(count) nodes: \(error)", at: given?.place ?? place)
        }
        return count
    }

    private func check(_ nodes: Placed<Int>, _ descriptor: SystemDescriptor) throws(ScenarioError) {
        let range = descriptor.nodeRange
        guard !range.contains(nodes.value) else { return }
        throw ScenarioError(
            "\(descriptor.name) can't run on \(nodes.value) nodes; it takes "
                + (range.count == 1 ? "\(range.lowerBound)" : "\(range.lowerBound) to \(range.upperBound)"),
            at: nodes.place)
    }

    private func mix(_ one: TrialMatrix, _ entry: CatalogueEntry) throws(ScenarioError) -> OperationMix {
        let text = one.mix.first ?? Placed(entry.service.defaultMix, at: .builtIn)
        do throws(WorkloadError) {
            return try OperationMix(parsing: text.value, allowedKinds: entry.service.kinds)
        } catch {
            let advice = catalogue.advice(onScansIn: text.value, for: entry)
            throw ScenarioError(advice ?? "\(entry.descriptor.name): \(error)", at: text.place)
        }
    }

    private func checkConcurrency(_ trial: PlannedTrial, _ one: TrialMatrix) throws(ScenarioError) {
        let users = trial.clients * trial.inFlight
        guard users <= 262_144 else {
            throw ScenarioError(
                "\(trial.clients) clients with \(trial.inFlight) in flight are \(users) at once; at most 262144",
                at: one.place(of: .inFlight) ?? matrix.place)
        }
        if trial.subject.hasThreads, trial.clients > Self.mostThreads {
            throw ScenarioError(
                "\(trial.clients) threads; at most \(Self.mostThreads)", at: one.place(of: .clients) ?? matrix.place)
        }
        guard case .conflict = trial.workload.keys else { return }
        do throws(WorkloadError) {
            _ = try KeySampler(trial.workload.keys, keyCount: trial.workload.keyCount, clientCount: users)
        } catch {
            throw ScenarioError("\(error)", at: one.place(of: .keys) ?? matrix.place)
        }
    }
}
