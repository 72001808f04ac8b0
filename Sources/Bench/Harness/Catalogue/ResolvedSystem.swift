import LoadGeneration
import LoopbackRuntime
import ProtocolKit
import RESPServers
import Records
import Workload

/// A system of the catalogue with its options, read and checked. Planning and trials ask only this value.
package struct ResolvedSystem: Sendable {
    package let entry: CatalogueEntry
    package let variant: Variant
    /// One of our systems, or the one whose clients load servers of the Redis protocol; nil for all others.
    let own: (any ClusterSystem)?
    package let outside: (any ConfiguredSystem)?
    /// The system that can search a trial's running servers; nil without one, or without such a trial.
    package fileprivate(set) var sweepable: (any SweepableSystem)?

    /// - Throws: `OptionError` if the system refuses the options.
    package init(_ entry: CatalogueEntry, _ variant: Variant) throws(OptionError) {
        try entry.descriptor.check(variant.options)
        (self.entry, self.variant) = (entry, variant)
        own = try entry.client?.own?.init(options: variant.options, mutation: nil)
        outside = try entry.client?.outside?.make(variant.options)
    }

    var options: VariantOptions { variant.options }

    /// The system in rows. A system file has its system's name there, and not its path.
    var shownVariant: Variant { entry.file == nil ? variant : Variant(system: entry.descriptor.name, options: options) }

    /// The promise to clients and its judge; nil for a system without servers.
    var judging: Judging? { own?.judging ?? outside?.judging }

    /// The roles by which faults can name the nodes of a cluster of this size; nil for a system without servers.
    func roles(nodes: Int) -> ClusterRoles? {
        if let own { return ClusterRoles(of: own, nodes: nodes) }
        return outside.map {
            ClusterRoles(fixed: Array(repeating: [], count: nodes), hasLeader: $0.hasLeader(among: nodes))
        }
    }

    /// Whether one of this many nodes at a time leads.
    package func hasLeader(nodes: Int) -> Bool { roles(nodes: nodes)?.hasLeader == true }

    /// The outside system, if its deployment can slow links and disks down.
    package var slowable: (any SlowableSystem)? { outside as? any SlowableSystem }

    /// Whether a trial on servers that coordbench starts counts their elections.
    package var countsElections: Bool { entry.cluster != nil || slowable?.countsElections == true }

    /// Whether this many nodes send messages to each other.
    func hasLinks(nodes: Int) -> Bool {
        nodes > 1 && (entry.cluster?.system.hasPeerMessages ?? slowable?.hasLinks(among: nodes) ?? true)
    }

    // MARK: Trials

    /// Runs one trial on the calling thread, to its end or until interrupted; nil if it was stopped before it had
    /// measured anything.
    func run(_ plan: PlannedTrial, in environment: TrialEnvironment) throws -> Observations? {
        if let run = entry.run { return try run(options, plan, environment) }
        guard plan.runsInSimulator else { return try ClusterTrial.run(self, plan, environment) }
        return try SimulatedTrial.run(self, plan, environment)
    }

    /// Starts a trial's servers, or checks those that run already.
    func deploy(_ request: DeploymentRequest, in environment: TrialEnvironment) throws -> any Deployment {
        let addresses = request.plan.connect
        // Only the product's own driver finds the primary among several servers.
        let isPlainRedis =
            entry.client?.plainRedis != nil && options.values.isEmpty && !addresses.contains(where: ServerURL.isNeeded)
            && !(addresses.count > 1 && Drill.namesLeader(request.plan))
        if let outside, addresses.isEmpty { return try outside.deploy(request) }
        if let outside, !isPlainRedis { return try outside.connect(request) }
        return try request.plan.subject.startsNodes ? LocalNodes(self, request, environment) : request.respServers()
    }

    /// Creates one generator with its driver.
    func makeSession(_ seat: LoadSeat, _ settings: DriverSettings) throws -> LoadSession {
        let client = try required(entry.client)
        let load = settings.access == nil ? client.plainRedis ?? client.compiled : client.compiled
        return try load.makeSession(options, seat, settings)
    }

    /// Unwraps a part of the system that a trial needs.
    package func required<Part>(_ part: Part?) throws(CatalogueError) -> Part {
        guard let part else { throw .cannotRun(entry.descriptor.name) }
        return part
    }
}

extension SystemCatalogue {
    /// The system of a trial, with the pace that the trial gives it.
    ///
    /// - Throws: ``CatalogueError``, or `OptionError`.
    package func resolve(_ trial: PlannedTrial) throws -> ResolvedSystem {
        let variant = try trial.pacedVariant()
        var system = try ResolvedSystem(entry(named: trial.systemFile ?? variant.system), variant)
        if !trial.connect.isEmpty { system.sweepable = try sweepable(for: system) }
        return system
    }

    /// Runs one trial; nil if it was stopped before it had measured anything.
    package func perform(_ trial: PlannedTrial, in environment: TrialEnvironment) throws -> TrialRecord? {
        let scheduler = BlockScheduler(catalogue: self, environment: environment)
        return try scheduler.record(of: scheduler.member(trial))
    }
}

extension ClusterSystem {
    fileprivate var judging: Judging { Judging(ProvidedService.Judge.self, promise) }
}
