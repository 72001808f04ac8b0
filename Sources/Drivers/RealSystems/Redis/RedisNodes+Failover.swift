import Deployments
import LoopbackRuntime
import Measurement
import ProtocolKit
import RESPServers
import Records
import Synchronization

// After a failover by Sentinel, the former primary goes on serving for some seconds, and then discards those writes.
// Only the new primary shows that they are lost.
extension RedisNodes {
    /// The views of the Sentinels that answer.
    private func views(_ control: Control) -> [SentinelView] {
        let found = topology.value
        var asked: Set<SocketAddress> = []
        let places = found.guides.indices.filter { asked.insert(found.guides[$0].endpoint.address).inserted }
        let outcomes: [Result<SentinelView, Failure>] = control.askEach(
            places, within: .seconds(2)
        ) { [self] place, seat, call in
            let sentinel = route(seat, toGuides: [found.guides[place]])
            sentinel.use(call) { connection in
                connection.ask(["SENTINEL", "MASTER", found.name ?? ""], call) { primary in
                    connection.ask(["SENTINEL", "SENTINELS", found.name ?? ""], call) { others in
                        var peers: [[String: String]]?
                        if case .array(let list) = others { peers = list.map(ServerState.pairs) }
                        self.askForMap(found, sentinel, call) { [peers] in
                            call.answer(SentinelView(map: $0, facts: ServerState.pairs(primary), peers: peers))
                        }
                    }
                }
            }
        }
        return outcomes.compactMap { try? $0.get() }
    }

    /// Waits until the Sentinels that answer name one primary, and none is replacing it.
    private func agreement(_ control: Control) throws(DeploymentError) -> SentinelAgreement {
        let patience = Patience(nanoseconds: .seconds(10), isCancelled: control.isCancelled)
        while true {
            let views = views(control)
            guard !views.isEmpty else { throw DeploymentError("no Sentinel names a primary") }
            if let agreement = SentinelAgreement(views) { return agreement }
            guard !patience.isOver else {
                throw DeploymentError(
                    views.contains(where: \.isFailingOver)
                        ? "a Sentinel is still replacing the primary" : "the Sentinels name different primaries")
            }
            Pause.milliseconds(200)
        }
    }

    /// The primary once every failover that began during the trial has become known.
    private func settledView(_ control: Control) throws(DeploymentError) -> SentinelAgreement {
        let view = try agreement(control)
        guard !view.isOfAll, !hasAwaitedSentinels.value else { return view }
        // Only the Sentinel that leads a failover shows it. It looks at the promoted replica once a second, and then
        // tells the others.
        Pause.milliseconds(2_500)
        hasAwaitedSentinels.set(true)
        return try agreement(control)
    }

    /// Runs a change of the map, and notes whether it has replaced a primary.
    func notingFailover(_ change: () throws -> Void) rethrows {
        let former = Set(holders.map(\.endpoint.address))
        try change()
        if !former.isSubset(of: holders.map(\.endpoint.address)) { hasFailedOver.set(true) }
    }

    /// Explains the outage after a drill has promoted a plain replica.
    func noteOnUnfollowedFailover(_ control: Control) -> String? {
        guard plan.hasCommands, mayFailOverUnfollowed, !topology.value.isSpread else { return nil }
        let former = holders[0].endpoint.address
        guard let primary = onlyPrimary(control)?.endpoint.address, primary != former else { return nil }
        return "\(primary) is the primary now, but the load stayed with \(former), as a plain client does; "
            + "to follow a failover, connect to Sentinels or to a proxy"
    }

    func redirectClients(_ control: Control) {
        guard topology.value.mode == .sentinel, let view = try? agreement(control) else { return }
        notingFailover { topology.update { $0.map = view.map } }
        finalPrimary.set(view.primary)
        isRedirected.store(true, ordering: .releasing)
    }

    /// Searches a new primary for the load's keys, whose deletions may have gone to the former one.
    func finishRemoval(_ control: Control) throws {
        guard !topology.value.guides.isEmpty else { return }
        guard topology.value.mode == .sentinel else { return try notingFailover { try askForPrimaries(control) } }
        let view = try settledView(control)
        notingFailover { topology.update { $0.map = view.map } }
        if hasFailedOver.value { try remove(ownPrefix, control) }
        if let doubt = view.doubt { throw DeploymentError(doubt) }
    }

    /// Says why the final reads may not have seen the primary's data; nil if they have.
    func doubtAboutFinalReads(of record: TrialRecord, _ control: Control) -> String? {
        guard topology.value.mode == .sentinel else { return nil }
        let consequence = "so a failover may have lost writes or locks unnoticed"
        let view: SentinelAgreement
        do {
            view = try settledView(control)
        } catch {
            return "\(error), \(consequence)"
        }
        if let doubt = view.doubt { return "\(doubt), \(consequence)" }
        guard let read = finalPrimary.value else {
            return "the Sentinels agreed on no primary for the final reads, \(consequence)"
        }
        // A lock isn't read back, so its history says nothing about a primary that its clients haven't used.
        let isUsed = lockServers.withLock { $0?.contains(read) ?? true }
        // An interrupted trial has no final reads, and the clients of other ranks aren't redirected.
        let isRead = !hasFailedOver.value || isUsed && !record.isInterrupted && plan.ranks == nil
        if isRead, view.primary == read { return nil }
        return "Sentinel replaced the primary, and the trial didn't check the new one, so writes or locks may be lost"
    }
}
