import ProtocolKit
import Records

/// A minority of the nodes is out.
struct Outage: Hashable, Sendable {
    var hitsLeader: Bool
    /// Whether the others notice it only by a timeout.
    var isSilent: Bool
}

/// How a system has got over each kind of outage so far. Later rounds don't wait for a failover that it doesn't have.
struct Recoveries: Sendable {
    private var waits: [Outage: [UInt64]] = [:]
    private var misses: [Outage: Int] = [:]
    /// False for a system that is known to need all its nodes.
    var toleratesOutages = true
    /// The longest wait for a failover, in vain or not.
    private(set) var longestWaitNanoseconds: UInt64 = 0

    mutating func note(_ outage: Outage, _ record: FaultRecord) {
        guard let wait = record.waitNanoseconds else { return }
        if outage.hitsLeader { longestWaitNanoseconds = max(longestWaitNanoseconds, wait) }
        // The earlier waits were too short.
        if record.missedCue != true, wait > windowNanoseconds / 10 { misses = [:] }
        if record.missedCue == true { misses[outage, default: 0] += 1 } else { waits[outage, default: []].append(wait) }
    }

    func servesDuring(_ outage: Outage) -> Bool {
        toleratesOutages && !(outage.hitsLeader && seemsToLackFailover)
            && misses[outage, default: 0] < 2 + waits[outage, default: []].count / 2
    }

    /// Whether it has ever served without its leader.
    var hasFailedOver: Bool { waits.keys.contains(where: \.hitsLeader) }

    var seemsToLackFailover: Bool { !hasFailedOver && misses.filter(\.key.hitsLeader).values.reduce(0, +) >= 2 }

    private var failovers: [UInt64] { waits.filter(\.key.hitsLeader).flatMap(\.value).sorted() }

    /// A usual wait for a failover.
    var failoverNanoseconds: UInt64 {
        let all = failovers
        return all.isEmpty ? .milliseconds(500) : max(.milliseconds(100), all[all.count * 2 / 3])
    }

    /// About the time of an election. The longer waits include the timeouts of clients.
    var electionNanoseconds: UInt64 {
        let all = failovers
        return all.isEmpty ? .milliseconds(150) : max(.milliseconds(30), all[all.count * 2 / 5])
    }

    /// The longest window of a round. A tenth of it is the longest wait under a fault.
    var windowNanoseconds: UInt64 {
        let known = waits[Outage(hitsLeader: true, isSilent: true), default: []].sorted()
        guard known.count >= 4 else {
            let longest = waits.values.joined().max() ?? 0
            return max(FaultCue.usualWindowNanoseconds, .seconds(longest / .seconds(1) * 15))
        }
        return .seconds(min(600, max(40, 30 * known[known.count * 4 / 5] / .seconds(10) * 10)))
    }
}
