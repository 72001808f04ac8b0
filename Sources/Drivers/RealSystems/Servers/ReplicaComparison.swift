import LoadGeneration
import LoopbackRuntime
import Measurement
import ProtocolKit
import Records
import UserText

/// What a server that is up shows of the load's data.
struct DataDigest {
    let server: Endpoint
    /// Servers with the same shard should have the same data.
    var shard = ""
    var text = ""
    /// Why it shows none.
    var refusal: String?
    /// Whether that refusal only says that it holds no share of the data.
    var isSpare = false
    /// The setting by which it applies changes so late that only its link can be checked.
    var delay: String?
    /// Whether it has said that it is a primary or a replica. Otherwise the next three mean nothing.
    var hasToldRole = false
    /// How it says that it doesn't follow its primary. Reads and locks leave no data that would show that.
    var lapse: String?
    /// Nil unless it is a primary. Two addresses may lead to one, and then have the same.
    var identityOfPrimary: String?
    /// How far it is in the primary's log. A replica may stay connected to a log that it can't apply.
    var position: String?

    var isDelayed: Bool { delay != nil }

    /// Whether the server says that it isn't up to date. Other refusals may be its normal state.
    var lacksData: Bool { ["LOADING ", "MASTERDOWN "].contains { refusal?.contains($0) == true } }
}

extension DataDigest {
    /// Nil if the server is down.
    init?(server: Endpoint, failure: Failure) {
        guard failure.isRefusal || failure.hasServersWords else { return nil }
        self.init(server: server, refusal: failure.text)
    }
}

/// Compares the load's data on servers. A replica may have lost a part of it, and still follow.
struct ReplicaComparison: Sendable {
    /// Replicas may still have to connect after a fault, and Sentinel is slow to depose a primary.
    static let patienceAfterFaults = UInt64.seconds(60)

    private static let hiddenRole =
        "didn't say whether it is a primary or follows one"
    private static let advice = "; there is no pass while this lasts"

    private static let adviceOnDelay =
        "; a delayed replica may reconnect only after its delay, so leave it out of --connect"

    /// Whether a user's command may have left a replica up and useless.
    private var followsCommands = false
    /// The servers that may refuse reads after such a command.
    private var unreadable: Set<SocketAddress> = []
    /// Those that needn't say that they follow, since they didn't before the load.
    private var unlinked: Set<SocketAddress> = []
    /// Those that were delayed already.
    private var delayed: Set<SocketAddress> = []
    /// Whether no two servers were primaries of the same data before the load.
    private var hadSinglePrimaries = false
    /// Warnings that name the servers which couldn't be checked in full then.
    private(set) var notes: [String] = []

    init() {}

    /// Notes the servers' state before a load with commands.
    ///
    /// In a drill, each server must give some sign of following: the load's writes, or else its own word.
    init(before plan: PlannedTrial, of servers: (any ReplicatedServers)?, _ control: Control) {
        guard let servers, plan.hasCommands else { return }
        followsCommands = true
        let digests = servers.digests(control)
        hadSinglePrimaries = digests.orderedGroups(by: \.shard).allSatisfy { Self.primaries(in: $0.members).count < 2 }
        let isDrill = plan.subject.sharesServers
        for digest in digests {
            let name = Self.name(of: digest.server, among: servers, under: plan)
            if let refusal = digest.refusal, !digest.lacksData {
                let isExcused = digest.isSpare || !isDrill
                if isExcused { unreadable.insert(digest.server.address) }
                notes.append(Self.note(onUncompared: name, Self.shown(refusal)) + (isExcused ? "" : Self.advice))
                if isExcused || plan.writesData { unlinked.insert(digest.server.address) }
                continue
            }
            if let delay = digest.delay {
                delayed.insert(digest.server.address)
                notes.append(Self.note(onUncompared: name, delay))
            }
            guard let lapse = digest.hasToldRole || digest.lacksData ? digest.lapse : Self.hiddenRole else { continue }
            let isExcused = !isDrill || (plan.writesData && !digest.isDelayed)
            if isExcused { unlinked.insert(digest.server.address) }
            notes.append("before the load, \(name) \(lapse)" + (isExcused ? "" : Self.advice))
        }
    }

    private static func note(onUncompared name: String, _ cause: String) -> String {
        "the data of \(name) can't be compared with that of the others: \(cause)"
    }

    private func mustAnswer(_ digest: DataDigest) -> Bool {
        followsCommands && !unreadable.contains(digest.server.address)
    }

    private func mustFollow(_ digest: DataDigest) -> Bool {
        followsCommands && !unlinked.contains(digest.server.address)
    }

    /// Says which servers still have different data after a time; nil as soon as none do.
    ///
    /// A late write may make them differ briefly.
    func awaitEqualData(
        on servers: any ReplicatedServers, within limit: UInt64, naming name: (Endpoint) -> String, _ control: Control
    ) -> String? {
        let patience = Patience(nanoseconds: limit, isCancelled: control.isCancelled)
        var firstPositions: [SocketAddress: String] = [:]
        while true {
            let isLast = patience.isOver
            let start = MonotonicClock.now()
            let digests = servers.digests(control)
            for digest in digests where firstPositions[digest.server.address] == nil {
                firstPositions[digest.server.address] = digest.position
            }
            guard let difference = difference(among: digests, since: firstPositions, naming: name) else { return nil }
            if isLast { return "\(Quantity.describe(nanoseconds: limit)) after the load, \(difference)" }
            // Others may use the servers, so the reads take at most a fifth of the time.
            let rest = max(.milliseconds(200), 4 * (MonotonicClock.now() - start))
            let pause = Patience(nanoseconds: rest) { patience.isOver }
            while !pause.isOver { Pause.milliseconds(20) }
        }
    }

    /// The same after a plan's faults, if it has any.
    func awaitEqualData(on servers: (any ReplicatedServers)?, under plan: PlannedTrial, _ control: Control) -> String? {
        guard let servers, !plan.faults.isEmpty, !control.isCancelled() else { return nil }
        let name = { Self.name(of: $0, among: servers, under: plan) }
        let difference = awaitEqualData(on: servers, within: Self.patienceAfterFaults, naming: name, control)
        return control.isCancelled() ? nil : difference
    }

    private func difference(
        among digests: [DataDigest], since firstPositions: [SocketAddress: String], naming name: (Endpoint) -> String
    ) -> String? {
        for digest in digests where digest.lacksData || mustAnswer(digest) {
            guard let refusal = digest.refusal else { continue }
            return "\(name(digest.server)) showed no data: \(Self.shown(refusal))"
        }
        for digest in digests where followsCommands && !delayed.contains(digest.server.address) {
            guard let delay = digest.delay else { continue }
            return "\(name(digest.server)) had become a delayed replica: \(delay)"
        }
        if let silent = digests.first(where: { !$0.hasToldRole && mustFollow($0) }) {
            return "\(name(silent.server)) \(Self.hiddenRole)"
        }
        for (_, copies) in digests.filter({ $0.refusal == nil }).orderedGroups(by: \.shard) {
            // If none is current, the primary is down, and there is none to follow.
            let hasPrimary = copies.contains { $0.lapse == nil }
            let primaries = Self.primaries(in: copies)
            for copy in copies where hasPrimary && mustFollow(copy) {
                if let lapse = copy.lapse {
                    return "\(name(copy.server)) \(lapse)" + (copy.isDelayed ? Self.adviceOnDelay : "")
                }
                guard let position = copy.position, copy.identityOfPrimary == nil else { continue }
                guard !primaries.isEmpty, !copy.isDelayed else { continue }
                // A primary that others write to is always ahead, so it is enough that the replica advances.
                if position == firstPositions[copy.server.address],
                    !primaries.contains(where: { $0.position == position })
                {
                    return "\(name(copy.server)) didn't advance in its primary's log"
                }
            }
            if hadSinglePrimaries, primaries.count > 1 {
                return "\(name(primaries[0].server)) and \(name(primaries[1].server)) were both primaries"
            }
            let compared = copies.filter { !$0.isDelayed }
            guard let other = compared.first(where: { $0.text != compared[0].text }) else { continue }
            return "\(name(compared[0].server)) and \(name(other.server)) had different data"
        }
        return nil
    }

    private static func primaries(in copies: [DataDigest]) -> [DataDigest] {
        copies.filter { $0.identityOfPrimary != nil }.orderedGroups(by: \.identityOfPrimary).map(\.members[0])
    }

    private static func name(of server: Endpoint, among servers: any ReplicatedServers, under plan: PlannedTrial)
        -> String
    {
        let member = servers.endpoints.firstIndex { $0.address == server.address }
        guard plan.subject.startsNodes, let member else { return "\(server.host):\(server.address.port)" }
        return "node \(member)"
    }

    private static func shown(_ refusal: String) -> String {
        Printable.line(String(KnownSecrets.masked(refusal).prefix(200)))
    }
}

extension PlannedTrial {
    /// Whether the load leaves data that a replica has only if it follows.
    var writesData: Bool { family != .locks && !Set(workload.mix.kinds).isSubset(of: ["get", "bank-audit"]) }
}
