import Deployments
import LoopbackRuntime
import ProtocolKit
import Records
import SystemFiles
import UserText

extension DescribedServers {
    /// An adapter connects when it starts, so the nodes must listen by then.
    func startAdapters() throws {
        guard case .adapter(let command, _) = system.file.client, adapters.value == nil else { return }
        do {
            try startAdapters(command, isOneSocket: false)
        } catch let first where adapters.value?.hasEnded == true {
            // An adapter that was written for e857204e may take its standard input for a socket.
            adapters.set(nil)
            if (try? startAdapters(command, isOneSocket: true)) == nil { throw first }
        }
    }

    func watchClients(with filter: CallFilter) { filterOfAdapters.set(filter) }

    /// An adapter that needs a leader fails here, and is started again when there is one.
    func startClientsEarly() {
        if (try? startAdapters()) == nil { adapters.set(nil) }
    }

    private func startAdapters(_ command: String, isOneSocket: Bool) throws {
        let environments = endpoints.indices.map { node in
            (layout.map { system.variables(of: node, in: $0) } ?? [:])
                .merging(system.environment(ofClientOf: node, among: endpoints)) { $1 }
        }
        let started = try Adapters(
            command, in: system.file.folder, environments: environments,
            clients: system.clientsWithAdapters(in: request.plan), holders: system.shiftsOfHolders(in: request.plan),
            holdsRequests: request.plan.delaysReleases && system.file.watchesConnections && CallFilter.obstacle == nil,
            hosts: layout?.hostNetwork,
            filter: filterOfAdapters.value, request, isOneSocket: isOneSocket)
        adapters.set(started)
        let patience = patienceWithStart
        while let silent = started.firstSilent {
            try check()
            guard !patience.isOver else {
                let time = Quantity.describe(nanoseconds: system.file.startNanoseconds)
                let clients = system.clientsWithAdapters(in: request.plan)
                let crowd =
                    clients > 1 ? "The faults need adapters for \(clients) clients, so try fewer --clients. " : ""
                throw LastingTrouble(
                    started.describe(
                        silent, "didn't answer init within \(time) (start-timeout). \(crowd)\(Self.flushAdvice)"))
            }
            Pause.milliseconds(10)
        }
        started.holders?.start(within: patienceWithStart)
    }

    private var patienceWithStart: Patience {
        Patience(nanoseconds: system.file.startNanoseconds) { [request] in request.isCancelled }
    }

    var struckHolders: Int { adapters.value?.holders?.struckSpares ?? 0 }

    var setHolders: ((HolderState) throws -> Void)? {
        guard system.shiftsOfHolders(in: request.plan) != nil else { return nil }
        return { [self] state in
            guard let holders = adapters.value?.holders else { throw DeploymentError("the adapters have ended") }
            try holders.set(state, within: patienceWithStart)
        }
    }

    /// Lets the adapters of all clients run again, for the requests after the load.
    func reviveAdapters() {
        guard let adapters = adapters.value, request.plan.strikesClients else { return }
        do {
            for client in 0..<request.plan.clients {
                try adapters.apply(.resume, toClient: client)
                try adapters.apply(.restart, toClient: client)
            }
        } catch {
            adapters.network.expel(0, because: "or another couldn't be restarted: \(error)")
        }
        let patience = patienceWithStart
        while adapters.firstSilent != nil, adapters.trouble == nil, !patience.isOver { Pause.milliseconds(10) }
    }
}
