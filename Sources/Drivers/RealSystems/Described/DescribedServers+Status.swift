import ByteCoding
import Deployments
import Dispatch
import Glibc
import LoopbackRuntime
import Measurement
import ProtocolKit
import Records
import SystemFiles
import UserText

// Whether a node is up, and which node leads.
extension DescribedServers {
    private static let questionNanoseconds = UInt64.seconds(3)

    private static var lateAnswer: String {
        "the command under leader: didn't end within \(Quantity.describe(nanoseconds: questionNanoseconds))"
    }

    var doubtOfRoles: String? { leaderTimes.value.longest >= Self.questionNanoseconds ? Self.lateAnswer : nil }

    /// Says that the command under `leader:` is to blame for a late or missed fault; nil if it isn't.
    func noteOnSlowLeader(in trial: TrialRecord) -> String? {
        let longest = leaderTimes.value.longest
        let isLate = zip(trial.plan.faults, trial.faults).contains { planned, actual in
            !FaultResolver.roles(in: planned.text).isEmpty
                && (actual.failure != nil || actual.afterNanoseconds > planned.afterNanoseconds + .seconds(1))
        }
        guard isLate, longest >= .seconds(1) else { return nil }
        let delay = doubtOfRoles ?? "the command under leader: took up to \(Quantity.describe(nanoseconds: longest))"
        return "\(delay), and faults that name a role wait for it"
    }

    func status(of member: Int, _ seat: Seat, _ call: Call<MemberStatus>) {
        guard let lent, system.file.leader != nil else { return ownStatus(of: member, seat, call) }
        // The driver knows the version, and the file the leader.
        let first = Call<MemberStatus>(seat.hub, started: call.started) { [self] known in
            let second = Call<MemberStatus>(seat.hub, started: call.started) { outcome in
                switch outcome {
                case .failure(let failure): call.fail(failure)
                case .success(var status):
                    status.version = (try? known.get())?.version
                    call.answer(status)
                }
            }
            if case .failure(let failure) = known { call.fail(failure) } else { ownStatus(of: member, seat, second) }
        }
        lent.servers.status(of: member, seat, first)
    }

    /// The file's own question about the leader may be a costly command, and a request for a lock would take one.
    func look(at member: Int, _ seat: Seat, _ call: Call<Bool>) {
        if let lent { return lent.servers.look(at: member, seat, call) }
        if [.store, .lists, .registers].contains(system.file.service) {
            return send(.read, key: 51, through: carrier(for: seat, home: member, isOfLoad: false), call)
        }
        if let nodes { return call.answer(nodes.isReady(member)) }
        connect(to: endpoints[member], member, seat, call) { _ in call.answer(true) }
    }

    func unlistedServers(_ control: Control) -> [(address: String, look: ServerLook)] {
        lent?.servers.unlistedServers(control) ?? []
    }

    private func ownStatus(of member: Int, _ seat: Seat, _ call: Call<MemberStatus>) {
        if let nodes {
            guard nodes.isReady(member) else {
                return call.fail(.notDone(.unreachable, "it hasn't answered init. \(Self.flushAdvice)"))
            }
            return call.answer(MemberStatus(identity: "\(member)", leader: nodes.leader.map { "\($0)" }))
        }
        guard let leader = system.file.leader, let layout else {
            if let lent { return lent.servers.status(of: member, seat, call) }
            return connect(to: endpoints[member], member, seat, call) { _ in
                call.answer(MemberStatus(identity: "\(member)"))
            }
        }
        let answer = { (text: Bytes, shown: String) in
            call.answer(self.status(of: member, in: text, shown, leader, layout))
        }
        switch leader.question {
        case .http(let path, let port):
            let fields = (system.http?.sharedHeaders.filled(with: system.options) ?? "") + HTTPExchange.plainCoding
            connect(to: layout.endpoints(port, tls: endpoints[member].tls)[member], member, seat, call) { connection in
                connection.request({ $0.write(raw: Bytes("GET \(path)")) }, fields: Bytes(fields), call) {
                    answer($0.body, HTTPExchange.words(of: $0))
                }
            }
        case .command(let command):
            connect(to: endpoints[member], member, seat, call) { _ in
                self.run(command, for: member, in: layout, on: seat.hub.loop, then: answer)
            }
        }
    }

    private func connect(
        to endpoint: Endpoint, _ member: Int, _ seat: Seat, _ call: Pending, then: @escaping (HTTPConnection) -> Void
    ) {
        var endpoint = endpoint
        if endpoint.tls != nil, layout != nil { endpoint.host = Layout.host }
        Route(seat, servers: [member]) { HTTPConnection(seat, server: $0, at: endpoint) }.use(call) { connection in
            connection.takesUnboundedBodies = true
            then(connection)
        }
    }

    /// Runs a command with a node's variables, for at most three seconds. `then` gets its output, and that in words.
    private func run(
        _ command: String, for member: Int, in layout: Layout, on loop: EventLoop,
        then: @escaping (Bytes, String) -> Void
    ) {
        nonisolated(unsafe) let then = then
        DispatchQueue.global().async { [self] in
            let log = ServerProgram.expanded("\(request.folder)/leader\(member).log")
            // The question may have outlasted its trial, whose folder must stay removed.
            hasLeft.update { if !$0 { try? AtomicFile.makeFolder(request.folder) } }
            unlink(log)
            let environment = system.environment(of: member, in: layout)
            let hosts = layout.hostNetwork
            guard hosts != nil || system.file.portsOnHosts == nil else { return }
            let host = hosts?.entry(to: member, naming: [command, system.file.folder] + environment.values) ?? []
            let start = MonotonicClock.now()
            let output = Bytes(
                (try? ProcessGroup.output(
                    of: command, in: system.file.folder, errors: log, environment: environment, host: host,
                    within: Self.questionNanoseconds))
                    ?? [])
            let time = MonotonicClock.now() - start
            leaderTimes.update { $0 = (max($0.longest, time), min($0.shortest, time)) }
            let words = output.isEmpty ? ProcessGroup.lastLines(of: log) : output.text
            loop.perform {
                then(
                    output,
                    Printable.line(
                        String(words.split(whereSeparator: \.isWhitespace).joined(separator: " ").prefix(200))))
            }
        }
    }

    private func status(
        of member: Int, in answer: Bytes, _ shown: String, _ leader: SystemFile.Leader, _ layout: Layout
    ) -> MemberStatus {
        let field = { (path: JSONPath) in answer.withUnsafeBytes { JSONValue($0)?.value(at: path.steps)?.text.text } }
        let said = (leader.field.map(field) ?? answer.text)?.trimmed
        let named = said.flatMap { node(named: $0, by: member, leader, layout) }
        if named == nil {
            leaderless.set(
                "node \(member) answered '\(shown)'"
                    + (said == nil ? ", which has no field \(leader.field?.description ?? "")" : ""))
        }
        let term = leader.term.flatMap(field).flatMap { UInt64($0) }
        if named == member, let path = leader.term {
            termless.set(
                term == nil ? "term: is \(path), but the leader's answer has no such whole number: '\(shown)'" : nil)
        }
        return MemberStatus(identity: "\(member)", leader: named.map { "\($0)" }, epoch: term ?? 0)
    }

    private func node(named text: String, by member: Int, _ leader: SystemFile.Leader, _ layout: Layout) -> Int? {
        if let name = leader.name {
            guard !name.variables.isEmpty else { return name.filled(with: [:]) == text ? member : nil }
            return layout.members.first { node in
                [true, false].contains {
                    name.filled(with: system.variables(of: node, in: layout, isForPeers: $0)) == text
                }
            }
        }
        let word = text.lowercased().filter { $0 != "\"" }
        if ["true", "leader", "master", "primary"].contains(word) { return member }
        if let number = Int(word) {
            let start = system.file.start ?? ""
            let countsFromOne = start.contains(/\$\{?NUMBER/) && !start.contains(/\$\{?ID\b/)
            return layout.members.first { number == (countsFromOne ? $0 + 1 : $0) }
        }
        let address = hostAndPort(in: word)
        return layout.member(atHost: address?.host ?? word, port: address?.port)
    }

    /// A node may only say whether it leads itself. The leader of Maelstrom nodes shows only under load.
    func doubt(aboutLeaderIn statuses: [MemberStatus]) -> String? {
        guard system.file.leader != nil else {
            // Some drivers can't tell the leader of nodes that they haven't started.
            return statuses.contains { $0.leader != nil } ? lent?.servers.doubt(aboutLeaderIn: statuses) : nil
        }
        guard MemberStatus.leader(among: statuses) == nil else { return termless.value }
        if (Self.questionNanoseconds..<UInt64.max).contains(leaderTimes.value.shortest) {
            return Self.lateAnswer
        }
        return "no node names itself as the leader; \(leaderless.value ?? "each names another"). "
            + "Under leader:, field: chooses a part of a JSON answer, and is: gives a node's name, such as n$ID"
    }
}
