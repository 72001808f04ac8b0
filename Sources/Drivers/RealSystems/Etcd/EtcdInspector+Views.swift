import ByteCoding
import Health
import Measurement
import ProtocolKit
import Records

/// When the members are asked for a hash of their data. A member commits no write while it reads it all.
struct EtcdHashing {
    /// The largest store that is hashed, in bytes. The usual one takes tens of milliseconds.
    var mostBytes: UInt64 = 32 << 20
    var hasCompared = false
    /// A revision that has been compacted can be hashed only as the current one.
    var takesCurrentRevision = false
    var attempts = HashAttempts()
}

extension EtcdInspector {
    func allowFullHash() { hashing.mostBytes = .max }

    func unexamined(in look: ClusterLook) -> [String] {
        guard look.holders > 1 else { return [] }
        let values = isTooLarge ? "the values (--hash compares them)" : "the values (no hashes to compare)"
        let showsLinks = metrics.values.contains { $0.last["etcd_server_has_leader"] != nil }
        return (hashing.hasCompared ? [] : [values]) + (showsLinks ? [] : ["the links between followers"])
    }

    private var isTooLarge: Bool { answers.contains { $0?.view.status?.number(3) ?? 0 > hashing.mostBytes } }

    /// The views in the last look's answers.
    func memberViews() -> [MemberView] {
        let hashes = hashes()
        return answers.enumerated().compactMap { server, answer in
            guard let answer else { return nil }
            let members = EtcdMember.all(in: answer.view.list)
            let name = members.first { $0.id == answer.id }?.name
            var view = MemberView(of: (name.map { "\($0) at " } ?? "") + servers.endpoints[server].text)
            let header = answer.view.status?.message(1) ?? answer.header
            let cluster = header?.number(1) ?? 0
            if cluster != 0 { view.claims[.cluster] = String(cluster, radix: 16) }
            view.claims[.leader] = answer.view.leader.map { String($0, radix: 16) }
            // A gRPC proxy may list itself, without an ID.
            if members.contains(where: { $0.id != 0 }) {
                view.claims[.members] = members.map { String($0.id, radix: 16) }.sorted().joined(separator: ", ")
            }
            if let applied = answer.view.status?.number(7), applied > 0, let revision = header?.number(3) {
                view.digests = [MemberView.Digest("revision", "\(revision)", at: "\(applied)")]
            }
            if let hash = hashes[server] { view.digests.append(hash) }
            return view
        }
    }

    /// Asks for `HashKV` at a revision that all members have, if that is due. A learner has no such call.
    private func hashes() -> [Int: MemberView.Digest] {
        let voters = answers.indices.filter { answers[$0]?.view.status?.number(10) == 0 }
        let shared = voters.compactMap { answers[$0]?.view.status?.message(1)?.number(3) }.min()
        guard voters.count > 1, let shared, !isTooLarge, hashing.attempts.begin(at: MonotonicClock.now()) else {
            return [:]
        }
        let revision = hashing.takesCurrentRevision ? 0 : shared
        let end = MonotonicClock.now() + .seconds(8)
        var digests: [Int: MemberView.Digest] = [:]
        var results: [[String]] = []
        // One at a time, so that the others go on committing.
        for server in voters where !hashing.attempts.isDone {
            let outcome = hash(on: server, at: revision, until: end)
            // A member that is still hashing must not get more of that work.
            if case .failure(let failure) = outcome, [.timedOut, .rejected].contains(failure.error) {
                hashing.attempts.isDone = true
            }
            guard let response = try? outcome.get() else { continue }
            // The hash depends on the last compaction, and on the version.
            let hashed = revision == 0 ? response.message(1)?.number(3) ?? 0 : revision
            let point = "\(hashed) \(response.number(3)) \(answers[server]?.view.status?.bytes(2).text ?? "")"
            digests[server] = MemberView.Digest(
                "hash", "\(response.number(2))", at: point, isExact: true, coversValues: true)
            results.append([point, "\(response.number(2))"])
        }
        let isComparable = results.count == voters.count && Set(results.map { $0[0] }).count == 1
        if isComparable { hashing.hasCompared = true }
        if isComparable, Set(results).count == 1 { hashing.attempts.isDone = true }
        if !isComparable { hashing.takesCurrentRevision.toggle() }
        return digests.isEmpty ? hashes() : digests
    }

    private func hash(on server: Int, at revision: UInt64, until end: UInt64) -> Result<ProtobufMessage, Failure> {
        survey.control.askEach([server], within: end - min(end, MonotonicClock.now())) { [self] member, _, call in
            servers.keptRoute(to: member, survey.control).use(call) {
                $0.call(
                    "/etcdserverpb.Maintenance/HashKV", ProtobufWriter { $0.write(1, revision) }, call,
                    then: call.answer)
            }
        }[0]
    }
}
