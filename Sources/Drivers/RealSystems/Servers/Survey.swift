import Deployments
import Health
import Measurement
import ProtocolKit
import Records

/// The means that all inspectors share: the addresses under `--connect`, and questions with a short limit.
final class Survey: Sendable {
    let control: Control
    private let endpoints: [Endpoint]
    private let addresses: [String]
    /// The name of a key that no load writes.
    let absentKey: String
    /// The first questions include the handshakes and the logins.
    private let limit = Guarded(UInt64.seconds(4))
    /// From this time on, questions get less time, so that servers that hang can't stretch a check beyond 30 s.
    private let lateTime = MonotonicClock.now() + .seconds(21)
    private let certificateEnds = Guarded<[String: WallTime]>([:])

    init(of endpoints: [Endpoint], _ request: DeploymentRequest) throws {
        (self.endpoints, addresses) = (endpoints, request.plan.connect)
        absentKey = (request.plan.workload.keyPrefix ?? NamePrefix.usual) + "absent"
        control = try Control(names: addresses) { request.isCancelled }
        control.onHandshake { [certificateEnds] connection, session in
            guard let end = certificateEnd(of: session) else { return }
            let endpoint = (connection as? StreamConnection)?.endpoint ?? endpoints[connection.server]
            certificateEnds.update { $0[endpoint.text] = end }
        }
    }

    /// A look, with the certificates that the questions have met.
    func look(version: String?, groups: [MemberGroup], views: [MemberView]) -> ClusterLook {
        var look = ClusterLook(version: version, groups: groups, views: views)
        look.certificateEnds = certificateEnds.value
        return look
    }

    var all: [Int] { Array(endpoints.indices) }

    /// Asks servers at the same time.
    @inline(never) @_semantics("optimize.sil.specialize.generic.never")
    func ask<Value: Sendable>(
        _ servers: [Int], _ body: @escaping @Sendable (_ server: Int, Seat, Call<Value>) -> Void
    ) -> [Result<Value, Failure>] {
        defer { limit.set(.seconds(2)) }
        let time = MonotonicClock.now() < lateTime ? limit.value : .milliseconds(500)
        return servers.isEmpty ? [] : control.askEach(servers, within: time, body)
    }

    /// The member at an address under `--connect`, before it has said who it is.
    func member(_ server: Int) -> MemberLook {
        var member = MemberLook(at: endpoints[server])
        member.given = addresses[server]
        return member
    }
}

extension Endpoint {
    /// The host as the user named it, and the port.
    var text: String { address.port == 0 ? host : "\(host.contains(":") ? "[\(host)]" : host):\(address.port)" }
}

extension MemberLook {
    init(at endpoint: Endpoint) {
        self.init(identity: endpoint.text)
        place = (endpoint.address.host, endpoint.address.port)
    }

    /// A member that only the cluster has named.
    init(listedAs identity: String, name: String? = nil) {
        self.init(identity: identity, name: name)
        state = .hidden(reason: "not under --connect")
    }

    /// Only a server that runs sends these.
    /// Takes a member's answer, or notes why there is none.
    mutating func take<Value>(_ outcome: Result<Value, Failure>) -> Value? {
        guard case .failure(let failure) = outcome else { return try? outcome.get() }
        let reason = String(failure.text.prefix(200))
        state = failure.isRefusal ? .hidden(reason: reason) : .down(reason: reason)
        isRefusing = !failure.isRefusal && failure.hasServersWords
        return nil
    }
}

extension SeenLeader {
    init(identity: String, at endpoint: Endpoint?, name: String? = nil) {
        self.init(identity: identity, address: endpoint.map { ($0.host, $0.address.port) }, name: name)
    }
}

/// The host and the port in `host:port` or in a URL; nil if it has no port.
func hostAndPort(in text: some StringProtocol) -> (host: String, port: UInt16)? {
    let address = text.split(separator: "/").last ?? ""
    guard let colon = address.lastIndex(of: ":"), let port = UInt16(address[colon...].dropFirst()) else { return nil }
    return (String(address[..<colon].filter { $0 != "[" && $0 != "]" }), port)
}

extension Double {
    /// The number as a count, whatever a server has sent.
    var whole: UInt64 { self > 0 ? UInt64(Swift.min(self, 1e18)) : 0 }
}
