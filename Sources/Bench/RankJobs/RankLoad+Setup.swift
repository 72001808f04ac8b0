import Harness
import LoadGeneration
import LoopbackRuntime
import Measurement
import Ranks
import Records

extension RankLoad {
    /// A rank's access to the servers that rank 0 has deployed. It holds passwords, and is never stored.
    struct Setup: Sendable, Codable {
        struct Address: Sendable, Codable {
            var host: String
            var port: UInt16
            var user: String?
            var password: String?
            var database: Int?

            var isLocal: Bool { host.hasPrefix("127.") || host == "::1" || host == "localhost" || host.first == "/" }

            var socket: SocketAddress {
                var socket = host.first == "/" ? SocketAddress(path: host) : SocketAddress(host: host, port: port)
                socket.login = database.map { ServerLogin(user: user, password: password, database: $0) }
                return socket
            }
        }

        let plan: PlannedTrial
        let addresses: [Address]
        let preferred: UInt32
        let invitation: String?
        let passwords: ServerPasswords
        let allowsEviction: Bool
        let floor: MachineFloor
        /// How many of the first load ranks judge.
        let judges: Int
        let earlier: LoadFigures.Continuation

        init(
            _ plan: PlannedTrial, _ deployment: any Deployment, _ environment: TrialEnvironment, judges: Int,
            earlier: LoadFigures.Continuation
        ) throws {
            invitation = deployment.abilities.invitation?()
            guard invitation != nil || deployment.access == nil else {
                throw DeploymentError(
                    "the driver of \(plan.variant) needs more than addresses, so it can't run under MPI")
            }
            addresses = deployment.addresses.map {
                Address(
                    host: $0.host, port: $0.port, user: $0.login?.user, password: $0.login?.password,
                    database: $0.login?.database)
            }
            (self.plan, preferred, self.judges, self.earlier) = (plan, deployment.firstLeader.rawValue, judges, earlier)
            (passwords, allowsEviction, floor) = (environment.passwords, environment.allowsEviction, environment.floor)
        }

        /// Refuses an address that would lead each host to a server of its own.
        func checkReach(in job: RankJob) throws {
            let network = { (rank: Int) in job.hosts[rank].greeting.network.identity }
            guard let address = addresses.first(where: \.isLocal),
                let rank = plan.ranks?.load.first(where: { network($0) != network(0) })
            else { return }
            throw DeploymentError(
                "\(address.socket) is on rank 0's host only, and \(job.exchange.name(of: rank)) is to make load; give "
                    + "--connect an address that all hosts reach, or use --load-ranks 0")
        }

        /// The servers as this rank reaches them.
        func servers(on host: RankHost, withDrivers: Bool) throws -> any Deployment {
            let sockets = addresses.map(\.socket)
            guard withDrivers, let invitation else { return JoinedServers(addresses: sockets) }
            var request = try host.request(plan, floor: floor)
            request.passwords = passwords
            request.allowsEviction = allowsEviction
            let servers = try host.spreadSystem(of: plan).join(request, invitation: invitation)
            if let (own, first) = zip(servers.addresses, sockets).first(where: { $0.description != $1.description }) {
                throw DeploymentError(
                    "a name under --connect leads to \(own) here, and to \(first) on rank 0; give addresses")
            }
            return servers
        }
    }
}

/// Servers that rank 0 looks after.
private final class JoinedServers: Deployment {
    let addresses: [SocketAddress]

    init(addresses: [SocketAddress]) { self.addresses = addresses }
}
