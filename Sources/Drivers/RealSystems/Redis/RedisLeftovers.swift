import ByteCoding
import Deployments
import KeyValue
import LoopbackRuntime
import ProtocolKit
import RESP
import UserText

extension Redis {
    func footprint(of demand: Demand) -> Footprint { Footprint(ofRedisProtocol: demand.plan) }
}

extension RedisNodes: SharedServers {
    /// Sends commands to one node in one write, on a connection that stays open.
    func pipeline(_ commands: [[String]], to node: RedisNode, _ control: Control) throws -> [RESPValue] {
        try outcome(of: commands, at: node, control)
            .mapError { DeploymentError("\(node.endpoint.address): \(Printable.line($0.text))") }.get()
    }

    func outcome(of commands: [[String]], at node: RedisNode, _ control: Control) -> Result<[RESPValue], Failure> {
        control.askEach([node.server], within: .seconds(5)) {
            [self] _, _, call in
            control.kept("\(node.endpoint.address)") { route($0, to: node, for: .data) }.use(call) { connection in
                var answers: [RESPValue] = []
                for command in commands {
                    connection.ask(command, call) { answer in
                        answers.append(answer)
                        if answers.count == commands.count { call.answer(answers) }
                    }
                }
            }
        }[0]
    }

    /// Sends a command about a key to its primary, or to each of independent servers.
    private func perform(_ command: KeyValueCommand, _ control: Control) -> [Result<KeyValueResponse, Failure>] {
        let isIndependent = topology.value.mode == .independent
        return control.askEach(isIndependent ? Array(endpoints.indices) : [0], within: .seconds(2)) {
            [self] server, _, call in
            control.kept("client \(server)") { RedisClient($0, of: self, only: isIndependent ? server : nil) }
                .perform(command, call)
        }
    }

    func danger(_ control: Control) -> String? { rooms.value.compactMap { $0.room.danger() }.first }

    func leave() { rooms.set([]) }

    var mayFailOverUnfollowed: Bool { topology.value.mode == .single && endpoints.count > 1 }

    var ownPrefix: String { plan.workload.keyPrefix ?? "" }

    var heartbeat: Bytes { Bytes(ownPrefix + SignOfLife.heartbeatName) }

    func beat(_ number: Int, _ control: Control) throws {
        let outcomes = perform(.put(key: heartbeat, value: Bytes("\(number)")), control)
        try heartbeatHolders.update { holders in try holders.note(outcomes) { $0.isUnknown } }
    }

    func removeHeartbeat(_ control: Control) throws {
        let outcomes = perform(.delete(key: heartbeat), control)
        guard let (server, failure) = heartbeatHolders.value.keeper(after: outcomes) else { return }
        let name = topology.value.mode == .independent ? "\(endpoints[server].address): " : ""
        throw DeploymentError(name + Printable.line(String(failure.text.prefix(200))))
    }

    private static func isOwn(_ shape: String) -> Bool {
        ["k#", "c#", "l#", "lock:#", "room#", SignOfLife.heartbeatName].contains(shape)
    }

    /// Visits all keys with a prefix, a page at a time. `SCAN` holds other clients up for no longer than a page.
    private func scan(_ prefix: String, on node: RedisNode, _ control: Control, visit: ([String]) throws -> Void) throws
    {
        var cursor = "0"
        repeat {
            let answer = try pipeline([["SCAN", cursor, "MATCH", prefix + "*", "COUNT", "1000"]], to: node, control)[0]
            guard answer.elements.count == 2, let next = answer.elements[0].text else {
                throw refusal(answer, of: "SCAN", by: node)
            }
            try visit(answer.elements[1].elements.compactMap(\.text))
            cursor = next
        } while cursor != "0"
    }

    private func refusal(_ answer: RESPValue, of command: String, by node: RedisNode) -> DeploymentError {
        let said =
            if case .error(let line) = answer { ": \(Printable.line(String(line.text.prefix(200))))" } else { "" }
        return DeploymentError("\(node.endpoint.address) refuses \(command)\(said)")
    }

    func search(_ survey: inout LeftoverSurvey, _ control: Control) throws {
        try locate(takesIndependent: true, control)
        let start = survey.start
        for node in holders {
            try scan(start, on: node, control) { keys in
                for key in keys { survey.note(key, behind: start, as: "keys", isOwn: Self.isOwn) }
            }
        }
    }

    func signOfLife(of prefix: String, _ control: Control) throws -> SignOfLife {
        let answers = perform(.get(key: Bytes(prefix + SignOfLife.heartbeatName)), control)
        let values = try answers.enumerated().compactMap { server, outcome -> String? in
            if case .value(let bytes) = try control.explained(outcome, of: server) { bytes.text } else { nil }
        }
        return .heartbeat(values.isEmpty ? nil : values.joined(separator: " "))
    }

    func remove(_ prefix: String, _ control: Control) throws {
        for node in holders {
            try scan(prefix, on: node, control) { keys in
                let own = keys.filter { Self.isOwn(LeftoverSurvey.shape(of: $0.utf8.dropFirst(prefix.utf8.count))) }
                guard !own.isEmpty else { return }
                // In a cluster, one command may name only keys of one slot.
                for answer in try pipeline(own.map { ["DEL", $0] }, to: node, control) {
                    guard case .integer = answer else { throw refusal(answer, of: "DEL", by: node) }
                }
                control.progress.advance(by: own.count)
            }
        }
    }
}
