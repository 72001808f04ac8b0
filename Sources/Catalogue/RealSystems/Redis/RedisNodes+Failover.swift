import Harness
import LoopbackRuntime
import Measurement
import ProtocolKit
import Records
import Synchronization

// After a failover by Sentinel, the former primary goes on serving for some seconds, and then discards those writes.
// Only the new primary shows that they are lost.
extension RedisNodes {
    private struct SentinelView {
        let map: RedisMap
        /// Whether this Sentinel is replacing the primary; nil if the user may not ask.
        let isFailingOver: Bool?

        var primary: SocketAddress { map.primaries[0].endpoint.address }
    }

    /// The views of the Sentinels that answer.
    private func views(_ control: Control) -> [SentinelView] {
        let found = topology.value
        let outcomes: [Result<SentinelView, Failure>] = control.askEach(
            Array(found.guides.indices), within: .seconds(2)
        ) { [self] place, seat, call in
            let sentinel = route(seat, toGuides: [found.guides[place]])
            sentinel.use(call) { connection in
                connection.ask(["SENTINEL", "MASTER", found.name ?? ""], call) { answer in
                    let isFailingOver = ServerState.pairs(answer)["flags"]?.contains("failover_in_progress")
                    self.askForMap(found, sentinel, call) {
                        call.answer(SentinelView(map: $0, isFailingOver: isFailingOver))
                    }
                }
            }
        }
        return outcomes.compactMap { try? $0.get() }
    }

    /// Waits until the Sentinels that answer name one primary, and none is replacing it.
    private func agreedView(_ control: Control) throws(DeploymentError) -> SentinelView {
        let patience = Patience(nanoseconds: .seconds(10), isCancelled: control.isCancelled)
        while true {
            let views = views(control)
            guard let first = views.first else { throw DeploymentError("no Sentinel answers") }
            if views.allSatisfy({ $0.primary == first.primary && $0.isFailingOver != true }) { return first }
            guard !patience.isOver else { throw DeploymentError("a failover is under way") }
            Pause.milliseconds(200)
        }
    }

    /// Runs a change of the map, and notes whether it has replaced a primary.
    private func notingFailover(_ change: () throws -> Void) rethrows {
        let former = Set(holders.map(\.endpoint.address))
        try change()
        if !former.isSubset(of: holders.map(\.endpoint.address)) { hasFailedOver.value = true }
    }

    func redirectClients(_ control: Control) {
        guard topology.value.mode == .sentinel, let view = try? agreedView(control) else { return }
        notingFailover { topology.value.map = view.map }
        finalPrimary.value = view.primary
        isRedirected.store(true, ordering: .releasing)
    }

    /// Searches a new primary for the load's keys, whose deletions may have gone to the former one.
    func finishRemoval(_ control: Control) throws {
        guard !topology.value.guides.isEmpty else { return }
        guard topology.value.mode == .sentinel else { return try notingFailover { try askForPrimaries(control) } }
        var view = try agreedView(control)
        if view.isFailingOver == nil {
            // Sentinel looks at a promoted replica once a second, and names it from then on.
            Pause.milliseconds(2_500)
            view = try agreedView(control)
        }
        notingFailover { topology.value.map = view.map }
        if hasFailedOver.value { try remove(ownPrefix, control) }
    }

    /// Says why the final reads may not have seen the primary's data; nil if they have.
    func doubtAboutFinalReads(of record: TrialRecord, _ control: Control) -> String? {
        guard topology.value.mode == .sentinel else { return nil }
        guard let read = finalPrimary.value, let view = try? agreedView(control) else {
            return "the Sentinels named no primary after the load, so a failover may have lost acknowledged writes"
        }
        // An interrupted trial has no final reads, and the clients of other ranks aren't redirected.
        let isRead = !hasFailedOver.value || !record.isInterrupted && plan.ranks == nil
        if isRead, view.primary == read { return nil }
        return "Sentinel replaced the primary, and the new one wasn't read back, so acknowledged writes may be lost"
    }
}
