import ByteCoding
import Deployments
import Health
import Measurement
import Records

extension Etcd {
    func inspector(of servers: EtcdServers, _ survey: Survey) -> any Inspector { EtcdInspector(servers, survey) }
}

/// Examines etcd by `Status`, `MemberList` and `/metrics`. It asks only the members under `--connect`.
final class EtcdInspector: Inspector, @unchecked Sendable {  // one thread at a time uses it
    struct Answer {
        let readNanoseconds: UInt64
        /// The header of the read; nil if the user may not read.
        let header: ProtobufMessage?
        let view: EtcdView

        var id: UInt64? { view.id ?? header?.number(2) }
    }

    let rules = HealthRules(product: "etcd", slowMilliseconds: 150, source: "etcd's alert etcdGRPCRequestsSlow")
    let servers: EtcdServers
    let survey: Survey
    /// The answers of the last look, by server.
    private(set) var answers: [Answer?] = []
    /// Each server's first page of metrics and its latest.
    var metrics: [Int: (first: EtcdMetrics, last: EtcdMetrics)] = [:]

    var hashing = EtcdHashing()

    init(_ servers: EtcdServers, _ survey: Survey) { (self.servers, self.survey) = (servers, survey) }

    /// Reads a key that doesn't exist. `then` gets the time, and the header unless the user may not read.
    func read(
        isSerializable: Bool, on connection: EtcdConnection, _ work: Pending,
        then: @escaping (UInt64, ProtobufMessage?) -> Void
    ) {
        let request = ProtobufWriter {
            $0.write(1, Bytes(survey.absentKey))
            if isSerializable { $0.write(7, 1) }
        }
        let start = MonotonicClock.now()
        connection.call("/etcdserverpb.KV/Range", request, work, ifDenied: { then(MonotonicClock.now() - start, nil) })
        {
            then(MonotonicClock.now() - start, $0.message(1))
        }
    }

    private func ask(_ member: Int, _ call: Call<Answer>) {
        servers.keptRoute(to: member, survey.control).use(call) { [self] connection in
            read(isSerializable: true, on: connection, call) { time, header in
                connection.askForView(call) { view in
                    let answer = Answer(readNanoseconds: time, header: header, view: view)
                    guard view.status == nil else { return call.answer(answer) }
                    // Without a status, only a read that needs a quorum shows that there is one.
                    self.read(isSerializable: false, on: connection, call) { _, _ in call.answer(answer) }
                }
            }
        }
    }

    func look() -> ClusterLook {
        var asked = survey.all.map(survey.member)
        answers = survey.ask(survey.all) { member, _, call in self.ask(member, call) }.enumerated().map {
            asked[$0].take($1)
        }
        let views = answers.compactMap { $0?.view }
        let latest = EtcdView.latest(of: views)
        for case (let server, let answer?) in answers.enumerated() {
            asked[server].identity = answer.id.map { String($0, radix: 16) } ?? asked[server].identity
            asked[server].isIdentified = answer.id ?? 0 != 0
            asked[server].readNanoseconds = answer.readNanoseconds
            guard let status = answer.view.status else { continue }
            asked[server].position = status.number(7)
            if answer.id == latest?.leader { asked[server].role = .leader }
            if status.number(10) != 0 { asked[server].role = .learner }
            if answer.view.leader == nil, latest != nil { asked[server].trouble = "knows no leader" }
        }
        let list = latest?.list ?? views.lazy.compactMap(\.list).first
        var group = MemberGroup(
            .quorum, asked: asked, listed: EtcdMember.all(in: list).map { listed($0, leader: latest?.leader) })
        if latest != nil { Self.doubtLostMajority(in: &group) }
        group.showsLinks = metrics.values.count { $0.last["etcd_server_has_leader"] != nil } >= group.members.count
        group.isListed = list != nil
        group.hasHiddenLeader =
            views.contains { $0.status == nil } || (latest != nil && list == nil && group.leaders.isEmpty)
        group.election = latest?.term ?? answers.compactMap { $0?.header?.number(4) }.max()
        let version = views.lazy.compactMap(\.status).first.map { "etcd \($0.bytes(2))" }
        return survey.look(version: version, groups: [group], views: memberViews())
    }

    /// A leader without a majority steps down. If it doesn't, members that it can't connect to are reaching it.
    private static func doubtLostMajority(in group: inout MemberGroup) {
        let voters = group.members.filter { [.leader, .follower].contains($0.role) }
        guard 2 * voters.count(where: \.isDown) >= voters.count else { return }
        for (place, member) in group.members.enumerated() where member.isDown && member.given == nil {
            group.members[place].state = .hidden(reason: "no connection at its peer URL")
        }
    }

    /// A member as the others see it.
    private func listed(_ entry: EtcdMember, leader: UInt64?) -> MemberLook {
        var member = MemberLook(listedAs: String(entry.id, radix: 16), name: entry.name)
        member.role = entry.id == leader ? .leader : entry.isLearner ? .learner : .follower
        member.place = entry.clientAddress.map { ($0.host, $0.port) }
        let pages = metrics.values.map(\.last).filter { $0["etcd_server_has_leader"] != nil }
        // Behind a balancer, a page may be the member's own.
        guard !pages.isEmpty else { return member }
        let isLinked = pages.contains { page in
            page.series("etcd_network_active_peers", by: "Remote").contains {
                $0.label == member.identity && $0.value > 0
            }
                || page.series("etcd_server_id", by: "server_id").contains { $0.label == member.identity }
        }
        member.state = isLinked ? .up : .down(reason: "the others have no connection to it")
        member.isPresumed = isLinked
        return member
    }

    /// Fetches a page from each server that has answered the last look.
    func pages(_ path: String) -> [(server: Int, text: String)] {
        let up = answers.indices.filter { answers[$0] != nil }
        let texts = survey.ask(up) { [servers] in servers.page(path, of: $0, $1, $2) }
        return zip(up, texts).compactMap { server, text in (try? text.get()).map { (server, $0) } }
    }

    func refreshMetrics() {
        let former = metrics
        metrics = [:]
        for (server, text) in pages("/metrics") {
            let page = EtcdMetrics(page: text)
            metrics[server] = (former[server]?.first ?? page, page)
        }
    }

    /// A linearizable read takes longer than a serializable one by the leader's round trip to a quorum. On a follower it
    /// also takes the round trip to the leader.
    func delays() throws -> ClusterDelays {
        let group = look().groups[0]
        if let odd = group.members.first(where: { $0.given != nil && $0.state != .up })
            ?? (group.isLed ? nil : group.members[0])
        {
            throw DeploymentError("\(odd.name) doesn't serve; 'coordbench doctor' with the same --connect says why")
        }
        refreshMetrics()
        let voters = answers.indices.filter { answers[$0]?.view.status?.number(10) ?? 0 == 0 }
        let extras = try voters.map { try extraTimes(on: $0, within: .seconds(10) / UInt64(voters.count)) }
        let leader = voters.firstIndex {
            answers[$0]?.view.leader != nil && answers[$0]?.view.leader == answers[$0]?.id
        }
        let medians = extras.map { $0[$0.count / 2] }
        let quorum = leader.map { medians[$0] } ?? (medians.min() ?? 0) / 2
        let pages = metrics.values.map(\.last)
        // The members' own probes cover those that weren't asked.
        let probed = group.members.allSatisfy { $0.given != nil } ? [] : pages.flatMap(Self.probedRoundTrips)
        let roundTrip = (medians.map { $0 - min($0, quorum) } + [quorum] + probed).max() ?? 0
        let spread = zip(extras, medians).map { $0[$0.count * 9 / 10] - $1 }.max() ?? 0
        let (mean, slow) = (
            pages.compactMap(\.meanSyncSeconds).max(), pages.compactMap { $0.syncSeconds(at: 0.999)?.most }.max()
        )
        return ClusterDelays(
            voters: group.members.count { [.leader, .follower].contains($0.role) }, roundTrip: (roundTrip, spread),
            syncs: mean.map { (($0 * 1e9).whole, ((slow ?? $0) * 1e9).whole) })
    }

    private static func probedRoundTrips(in page: EtcdMetrics) -> [UInt64] {
        let name = "etcd_network_peer_round_trip_time_seconds"
        let counts = page.series("\(name)_count", by: "To")
        return page.series("\(name)_sum", by: "To").compactMap { peer, sum in
            counts.first { $0.label == peer && $0.value > 0 }.map { (sum / $0.value * 1e9).whole }
        }
    }

    /// The times by which linearizable reads took longer, in order; 5 to 50 of them.
    private func extraTimes(on member: Int, within limit: UInt64) throws -> [UInt64] {
        let end = MonotonicClock.now() + limit
        var times: [UInt64] = []
        while times.count < (MonotonicClock.now() < end ? 50 : 5) {
            let time: UInt64 = try survey.control.ask(member) { [self] _, call in
                servers.keptRoute(to: member, survey.control).use(call) { connection in
                    self.read(isSerializable: true, on: connection, call) { local, _ in
                        self.read(isSerializable: false, on: connection, call) { whole, _ in
                            call.answer(whole - min(whole, local))
                        }
                    }
                }
            }
            times.append(time)
        }
        return times.sorted()
    }
}
