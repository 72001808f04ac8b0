import ByteCoding
import Deployments
import Foundation
import ProtocolKit
import Records

extension Consul {
    func admit(_ demand: Demand?, to servers: ConsulServers, _ control: Control) throws {
        guard let demand else { return }
        try demand.checkMemory()
        try demand.checkConnections(
            to: servers.endpoints, contact,
            limits: servers.endpoints.indices.map { servers.connectionLimits.value[$0] },
            setting: ("http_max_conns_per_client", 200))
    }

    func footprint(of demand: Demand) -> Footprint {
        let (plan, isLock) = (demand.plan, demand.service == .locks)
        let keys = plan.dataText(under: "under \(Self.keyPrefix(for: plan.prefixPattern))")
        return Footprint(
            creates: keys + (isLock ? ", and a session for each of \(plan.clients * plan.inFlight) users" : ""),
            connections: demand.connections, removal: "the keys by their prefix" + (isLock ? ", and the sessions" : ""))
    }
}

extension ConsulServers: SharedServers {
    /// The path of all keys with a prefix. Braces are the only characters of a prefix that need an escape.
    static func path(ofPrefix prefix: String) -> String {
        "/v1/kv/" + prefix.replacing("{", with: "%7B").replacing("}", with: "%7D")
    }

    /// A prefix as Consul keeps it. Consul redirects a path that isn't clean.
    static func cleaned(_ prefix: String) -> String {
        prefix.split(separator: "/").filter { $0 != "." && $0 != ".." }.joined(separator: "/")
    }

    /// Makes a request on any agent that answers.
    @discardableResult
    private func request(
        _ method: String, _ path: String, body: Bytes? = nil, within limit: UInt64 = .seconds(10), _ control: Control
    ) throws -> HTTPResponse {
        try control.askAny(of: self) { member in
            try control.ask(member, within: limit) { [self] _, call in
                control.kept("\(member)") { ConsulClient($0, of: self, servers: [member], connections: 1) }
                    .request(method, path, body: body, expecting: method == "GET" ? [200, 404] : [200], call) {
                        call.answer($0)
                    }
            }
        }
    }

    var ownPrefix: String { Self.cleaned(prefix) }

    func beat(_ number: Int, _ control: Control) throws {
        try request("PUT", root.text + SignOfLife.heartbeatName, body: Bytes("\(number)"), within: .seconds(2), control)
    }

    func search(_ survey: inout LeftoverSurvey, _ control: Control) throws {
        // Earlier revisions wrote colons where this one writes hyphens.
        let starts = [survey.start] + (survey.start == NamePrefix.usual ? [survey.start.replacing(":", with: "-")] : [])
        let spellings = starts.map { String(Self.cleaned($0 + "x").dropLast()) }
        let common = spellings.count > 1 ? String(spellings[0].dropLast()) : spellings[0]
        let answer = try request("GET", Self.path(ofPrefix: common) + "?keys", within: .seconds(60), control)
        guard answer.status == 200 else {
            // A listing leaves out the keys that the token may not read. Only the read of one key is refused.
            try request("GET", Self.path(ofPrefix: spellings[spellings.count - 1]) + "probe", control)
            return
        }
        guard let keys = try? JSONDecoder().decode([String].self, from: Data(answer.body.array)) else {
            throw DeploymentError("\(endpoints[0].address) speaks HTTP, but doesn't serve Consul's API")
        }
        let own = ["k#", "lock/#", "probe", SignOfLife.heartbeatName]
        for spelling in spellings {
            for key in keys { survey.note(key, behind: spelling, separators: ":-", as: "keys", isOwn: own.contains) }
        }
    }

    func signOfLife(of prefix: String, _ control: Control) throws -> SignOfLife {
        let path = Self.path(ofPrefix: prefix) + SignOfLife.heartbeatName + "?recurse&consistent"
        let answer = try request("GET", path, control)
        return .heartbeat(answer.status == 200 ? answer.body.text : nil)
    }

    func remove(_ prefix: String, _ control: Control) throws {
        try request("DELETE", Self.path(ofPrefix: prefix) + "?recurse", within: .seconds(60), control)
    }

    func removeData(_ control: Control) throws {
        // Sessions go first, so that no late request takes a lock. One that can't be destroyed expires.
        try? notes.endSessions { try request("PUT", "/v1/session/destroy/\($0)", body: Bytes(), control) }
        try request("DELETE", root.text + "?recurse", within: .seconds(60), control)
    }
}
