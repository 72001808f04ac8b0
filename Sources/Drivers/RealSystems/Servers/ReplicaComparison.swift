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
    /// Whether it has said that it is a primary or a replica. Otherwise the next three mean nothing.
    var hasToldRole = false
    /// How it says that it doesn't follow its primary. Reads and locks leave no data that would show that.
    var lapse: String?
    /// Nil unless it is a primary. Two addresses may lead to one, and then have the same.
    var identityOfPrimary: String?
    /// How far it is in the primary's log. A replica may stay connected to a log that it can't apply.
    var position: String?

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
    private static let patienceAfterFaults = UInt64.seconds(60)

    private static let hiddenRole = "didn't say whether it is a primary or follows one"

    /// The servers that had nothing against a read before the load.
    private var readable: Set<SocketAddress> = []
    /// Those of them that were a primary, or followed one.
    private var current: Set<SocketAddress> = []
    /// Whether no two of them were primaries of the same data.
    private var hadSinglePrimaries = false
    /// Warnings that name the others.
    private(set) var notes: [String] = []

    init() {}

    /// A user's command may leave a replica up and useless. So this notes before the load which ones can be read.
    init(before plan: PlannedTrial, of servers: (any ReplicatedServers)?, _ control: Control) {
        guard let servers, plan.hasCommands else { return }
        let digests = servers.digests(control)
        hadSinglePrimaries = digests.orderedGroups(by: \.shard).allSatisfy { Self.primaries(in: $0.members).count < 2 }
        for digest in digests {
            let name = Self.name(of: digest.server, among: servers, under: plan)
            if let refusal = digest.refusal, !digest.lacksData {
                notes.append("the data of \(name) can't be compared with that of the others: \(Self.shown(refusal))")
                continue
            }
            readable.insert(digest.server.address)
            if let lapse = digest.hasToldRole || digest.lacksData ? digest.lapse : Self.hiddenRole {
                notes.append("before the load, \(name) \(lapse)")
            } else {
                current.insert(digest.server.address)
            }
        }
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
        for digest in digests where digest.lacksData || readable.contains(digest.server.address) {
            guard let refusal = digest.refusal else { continue }
            return "\(name(digest.server)) showed no data: \(Self.shown(refusal))"
        }
        if let silent = digests.first(where: { !$0.hasToldRole && current.contains($0.server.address) }) {
            return "\(name(silent.server)) \(Self.hiddenRole)"
        }
        for (_, copies) in digests.filter({ $0.refusal == nil }).orderedGroups(by: \.shard) {
            // If none is current, the primary is down, and there is none to follow.
            let hasPrimary = copies.contains { $0.lapse == nil }
            let primaries = Self.primaries(in: copies)
            for copy in copies where hasPrimary && current.contains(copy.server.address) {
                if let lapse = copy.lapse { return "\(name(copy.server)) \(lapse)" }
                guard let position = copy.position, copy.identityOfPrimary == nil, !primaries.isEmpty else { continue }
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
            guard let other = copies.first(where: { $0.text != copies[0].text }) else { continue }
            return "\(name(copies[0].server)) and \(name(other.server)) had different data"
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
