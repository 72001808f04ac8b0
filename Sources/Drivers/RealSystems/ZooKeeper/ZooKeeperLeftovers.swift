import ByteCoding
import Deployments
import ProtocolKit
import Records

extension ZooKeeper {
    func footprint(of demand: Demand) -> Footprint {
        let (plan, users) = (demand.plan, demand.plan.clients * demand.plan.inFlight)
        let place = "under the node \(plan.prefixPattern)"
        let nodes =
            switch demand.service {
            case .watches: "up to \(users + 1) watched nodes \(place), \(demand.valueText)"
            case .locks: plan.dataText(unit: "nodes", under: place) + ", an ephemeral node for each of \(users) users"
            case .store, .other: plan.dataText(unit: "nodes", under: place)
            }
        return Footprint(
            creates: nodes + ", and a session for each connection", connections: demand.connections,
            removal: "the nodes one by one, and the sessions")
    }
}

extension ZooKeeperServers: SharedServers {
    /// The deletions that are under way at once. A server stops reading from all clients at 1,000 requests.
    private static let deletionsAtOnce = 400

    /// Runs requests on a session that stays open for the next ones.
    func use<Value: Sendable>(
        _ member: Int, _ control: Control, within limit: UInt64 = .seconds(10),
        _ body: @escaping @Sendable (ZooKeeperConnection, Call<Value>) -> Void
    ) throws -> Value {
        try control.ask(member, within: limit) { [self] _, call in
            control.kept("\(member)") { route($0, to: [member]) }.use(call) { body($0, call) }
        }
    }

    /// The value of a node as the leader has it; nil if there is no such node.
    func value(of path: String, _ control: Control) throws -> String? {
        try control.askAny(of: self) { member in
            try use(member, control) { connection, call in
                connection.sync(Bytes(path), call)
                connection.get(Bytes(path), call) { call.answer((try? $0.get())?.value.text) }
            }
        }
    }

    private func children(of path: String, _ member: Int, _ control: Control) throws -> [String] {
        try use(member, control, within: .seconds(30)) { connection, call in
            connection.sync(Bytes(path), call)
            connection.children(of: Bytes(path), call) { call.answer(((try? $0.get()) ?? []).map(\.text)) }
        }
    }

    var ownPrefix: String { root }

    func beat(_ number: Int, _ control: Control) throws {
        let (path, value) = (path(SignOfLife.heartbeatName), Bytes("\(number)"))
        try control.askAny(of: self) { member in
            try use(member, control, within: .seconds(2)) { (connection, call: Call<Void>) in
                connection.set(path, value, call) { result in
                    guard case .failure = result else { return call.answer(()) }
                    connection.create(path, holding: value, call) { _ in call.answer(()) }
                }
            }
        }
    }

    func search(_ survey: inout LeftoverSurvey, _ control: Control) throws {
        let start = String(Self.node(of: survey.start + "x", under: chroot).dropLast())
        let parent = String(start[..<(start.lastIndex(of: "/") ?? start.startIndex)])
        let own = ["", "/k#", "/w#", "/w-#", "/lock-#", "/d#", "/d#/k#", "/d#/lock-#", "/" + SignOfLife.heartbeatName]
        survey = try control.askAny(of: self) { [survey] member in
            var survey = survey
            var paths = try children(of: parent.isEmpty ? "/" : parent, member, control).map { "\(parent)/\($0)" }
            while let path = paths.popLast() {
                guard let prefix = survey.prefix(of: path, behind: start) else { continue }
                survey.note(path, behind: start, as: "nodes", isOwn: own.contains)
                guard ["", "/d#"].contains(LeftoverSurvey.shape(of: path.utf8.dropFirst(prefix.utf8.count))) else {
                    continue
                }
                paths += try children(of: path, member, control).map { "\(path)/\($0)" }
            }
            return survey
        }
    }

    func signOfLife(of prefix: String, _ control: Control) throws -> SignOfLife {
        .heartbeat(try value(of: "\(prefix)/\(SignOfLife.heartbeatName)", control))
    }

    func remove(_ prefix: String, _ control: Control) throws {
        try control.askAny(of: self) { try remove(trees: [prefix], $0, control) }
    }

    func removeData(_ control: Control) throws { try remove(root, control) }

    /// Deletes nodes, each after its children.
    private func remove(trees paths: [String], _ member: Int, _ control: Control) throws {
        for first in stride(from: 0, to: paths.count, by: Self.deletionsAtOnce) {
            var parents = try delete(Array(paths[first...].prefix(Self.deletionsAtOnce)), member, control)
            // A late write of the load may add a child once more.
            for _ in 0..<10 where !parents.isEmpty {
                for path in parents {
                    try remove(trees: try children(of: path, member, control).map { "\(path)/\($0)" }, member, control)
                }
                parents = try delete(parents, member, control)
            }
            guard parents.isEmpty else { throw DeploymentError("\(parents[0]) keeps getting new children") }
        }
    }

    /// Deletes nodes, and returns those that have children.
    private func delete(_ paths: [String], _ member: Int, _ control: Control) throws -> [String] {
        let parents: [String] = try use(member, control) { connection, call in
            var parents: [String] = []
            for (place, path) in paths.enumerated() {
                connection.delete(Bytes(path), call) { result in
                    if case .failure(.notEmpty) = result { parents.append(path) }
                    if place == paths.count - 1 { call.answer(parents) }
                }
            }
        }
        control.progress.advance(by: paths.count - parents.count)
        return parents
    }
}
