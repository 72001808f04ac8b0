import LoadGeneration
import Records

/// The data that a trial puts on its servers. On servers that others use too, it is watched until it is removed.
final class TrialData {
    private let system: ResolvedSystem
    private let request: DeploymentRequest
    private let deployment: any Deployment
    private let load: TrialLoad
    /// The watch over servers that others use too, and the command that cleans them; nil for other servers.
    private var shared: (watch: HarmWatch, cleaningCommand: String)?
    private var isRemoved = false

    /// - Parameters:
    ///   - planned: the trial as the user gave it, without the prefix of this run's keys.
    ///   - stopLoad: runs at the first sign of harm.
    init(
        of planned: PlannedTrial, _ system: ResolvedSystem, _ request: DeploymentRequest, on deployment: any Deployment,
        under load: TrialLoad, stopLoad: @escaping @Sendable () -> Void
    ) {
        self.system = system
        self.request = request
        self.deployment = deployment
        self.load = load
        guard plan.subject.sharesServers, let servers = deployment.abilities.shared else { return }
        let command = system.cleaningCommand(after: planned)
        shared = (HarmWatch(servers, stopLoad: stopLoad), command)
        request.interruption.setLastWords(
            "the load's data is left on \(load.plan.connect[0]); this removes it: \(command)", about: prefix)
    }

    var watch: HarmWatch? { shared?.watch }
    private var plan: PlannedTrial { request.plan }
    private var prefix: String { plan.workload.keyPrefix ?? "" }

    /// Removes the data, once.
    ///
    /// - Returns: a warning about the data that is left; nil if nothing is left.
    func remove() -> String? {
        guard !isRemoved else { return nil }
        isRemoved = true
        watch?.stop()
        defer { request.interruption.setLastWords(nil, about: prefix) }
        guard deployment.removesData else { return (deleteKeys() ?? finishRemoval()).flatMap(sweep) }
        load.ask(.stopClients)
        guard let left = deployment.removeData() else { return nil }
        guard let shared else { return left }
        return "\(left); this removes it: \(shared.cleaningCommand)"
    }

    /// Removes the data as `coordbench clean` would, if the clients may have missed a failover.
    private func sweep(after warning: String) -> String? {
        guard deployment.abilities.shared?.mayFailOverUnfollowed == true, let shared else { return warning }
        let clean = system.sweepable?.removeData(of: request, prefix: prefix) ?? []
        guard !clean.isEmpty else { return warning }
        guard clean != plan.connect else { return nil }
        return "the load's keys are gone from \(clean.listed()), but may be left on another server; once all are "
            + "up, this removes them: \(shared.cleaningCommand)"
    }

    private func finishRemoval() -> String? {
        guard let shared, let servers = deployment.abilities.shared else { return nil }
        do {
            try servers.finishRemoval()
            return shared.watch.whyHeartbeatIsLeft.map {
                "this run's heartbeat key may be left (\($0)); this removes it: \(shared.cleaningCommand)"
            }
        } catch {
            return "the load's data may be left (\(error)); this removes it: \(shared.cleaningCommand)"
        }
    }

    /// Lets the load's clients delete key by key.
    private func deleteKeys() -> String? {
        guard plan.subject.sharesServers, (try? deployment.check(after: nil)) != nil else { return nil }
        // A rank may be lost with its list.
        let ownOnly = plan.ranks == nil && load.status().knowsWrites
        let others = plan.generators > 1 ? load.ask(.removeWrites(first: false, ownOnly: ownOnly)) : []
        let left = load.ask(.removeWrites(first: true, ownOnly: ownOnly), parts: 1)[0].map { first in
            let lists = [first.leftOver] + (ownOnly ? others.map { $0?.leftOver } : [])
            return lists.compactMap(\.self).first { !$0.isEmpty } ?? []
        }
        let keys = "the keys that begin with '\(prefix)'"
        let cleaning = shared.map { "run \($0.cleaningCommand)" }
        guard let left else { return Self.warning("\(keys) were left on \(plan.connect[0])", remedies: [cleaning]) }
        let status = load.status()
        guard !left.isEmpty, status.mayHaveWritten else { return nil }
        let advice = deployment.advice(onRemoving: left, after: status.serverErrors.map(\.text))
        guard advice != nil || cleaning != nil else { return nil }
        return Self.warning("\(keys) could not all be removed from \(plan.connect[0])", remedies: [cleaning, advice])
    }

    private static func warning(_ fact: String, remedies: [String?]) -> String {
        let known = remedies.compactMap(\.self)
        return known.isEmpty ? fact : "\(fact); \(known.joined(separator: "; or else "))"
    }
}
