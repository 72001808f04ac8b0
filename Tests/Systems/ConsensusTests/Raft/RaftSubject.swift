import ProtocolKit
import Replication
import Simulation

@testable import Consensus

/// Raft, for the tests that all protocols share.
enum RaftSubject {
    static let subject = Subject(
        RaftSystem.self, seeds: 6,
        survives: [
            ("raft", [1, 3, 5]), ("raft[reads=log]", [3]), ("raft[reads=lease]", [3]),
            ("raft[batch=1,pipeline=1]", [3]),
            ("raft[parallel=off]", [3]), ("raft[pre-vote=off,check-quorum=off]", [3]),
            ("raft[snapshot-bytes=4096]", [3]),
            ("raft[snapshot-bytes=4096,reads=lease,sessions=on]", [5]),
        ],
        costs: [
            ("raft", [1, 3, 5, 7]), ("raft[reads=log]", [1, 3, 5, 7]), ("raft[reads=lease]", [1, 3, 5, 7]),
            ("raft[parallel=off]", [1, 3, 5, 7]), ("raft[batch=1]", [1, 3, 5, 7]),
        ],
        messages: RaftWireTests.messages, planted: Subject.planted(catches), byHand: byHand.map(\.name))

    private static let catches: [(RaftMutation, Ordeal, [String])] = [
        (.forgetNoOperation, harsh, ["linearizable"]),
        (.readWithoutLeaseCheck, harsh, ["linearizable"]),
        (.skipSync, duels, ["leader-completeness"]),
        (.voteTwice, interrupted, ["votes-are-kept"]),
        (.commitOldTerm, interrupted, ["leader-completeness"]),
        (.truncateAlways, repeated, ["leader-completeness"]),
        (.acknowledgeBeforeQuorum, overlap, ["leader-completeness", "joint-agreement"]),
        (.noTruncate, overlap, ["log-matching", "state-machine-safety"]),
        (
            .learnerCountsAsVoter, overlap,
            ["election-safety", "leader-completeness", "state-machine-safety", "joint-agreement"]
        ),
        (.changeBeforeCommit, overlap, ["configuration-safety"]),
        (.forgetConfiguration, overlap, ["configuration-safety"]),
        (.wipedVoterVotes, wipes, ["election-safety", "leader-completeness", "convergence"]),
        (.transferKeepsLease, handovers, ["linearizable"]),
        (.leaseFromReply, lateAcknowledgements, ["linearizable"]),
    ]

    /// Faults that need a hand-written schedule
    /// (``RaftMutationTests``) or pipelining clients (``PipelineSimulationTests``).
    private static let byHand: [RaftMutation] = [.voteWithoutStickiness, .jointOneMajority, .readOvertakesWrite]

    private static let harsh = Ordeal.harsh(OperatedRaft.self, "raft", seeds: 1...2) { $0.variesBySeed = false }

    /// Back-to-back elections without pre-vote, with voters that crash briefly between two candidates of a term.
    private static let duels = Ordeal(
        "duels", OperatedRaft.self, "raft[check-quorum=off,pre-vote=off,election-ms=20]", seeds: 1...2
    ) { options, rates in
        rates[.crash] = .every(15, lasting: 1...5)
        rates[.partition] = .every(200, lasting: 5...60)
        options.slowNetwork()
    }

    /// The same with one entry a message, so that a new leader can fail between an old entry and its own first.
    private static let interrupted = Ordeal(
        "interrupted", OperatedRaft.self, "raft[check-quorum=off,pre-vote=off,election-ms=20,batch=1,pipeline=1]",
        seeds: 11...12
    ) { options, rates in
        rates[.crash] = .every(20, lasting: 5...60)
        rates[.partition] = .every(60, lasting: 5...60)
        options.slowNetwork()
    }

    /// Messages that come twice, late and out of order.
    private static let repeated = Ordeal("repeated", OperatedRaft.self, "raft[batch=2]", seeds: 6...7) {
        options, rates in
        rates[.crash] = .every(100, lasting: 5...100)
        options.network.duplication = 0.1
        options.network.reordering = 0.2
    }

    /// Changes of membership and leadership all the time, with partitions, crashes and small snapshots.
    private static let overlap = Ordeal(
        "overlap", OperatedRaft.self, "raft[voters=3,operator-ms=5,election-ms=20,snapshot-bytes=4096]", seeds: 1...2
    ) { options, rates in
        rates[.partition] = .every(40, lasting: 20...200)
        rates[.crash] = .every(50, lasting: 5...60)
        options.nodes = 5
    }

    /// Voters that lose their disks.
    private static let wipes = Ordeal("wipes", OperatedRaft.self, "raft[election-ms=20]", seeds: 1...2) { _, rates in
        rates[.wipe] = .every(60, lasting: 1...5)
        rates[.partition] = .every(40, lasting: 5...60)
    }

    /// Constant leadership transfers, while each server in turn receives all messages late.
    private static let handovers = Ordeal(
        "handovers", OperatedRaft.self, "raft[reads=lease,operator-ms=20,election-ms=100]", seeds: 1...2
    ) { options, _ in
        options.askOften()
        options.faults = .script(.everythingLate)
    }

    /// Each leader in turn receives its acknowledgements late and is then cut off.
    private static let lateAcknowledgements = Ordeal(
        "late acknowledgements", OperatedRaft.self, "raft[reads=lease,check-quorum=off,election-ms=100]", seeds: 3...4
    ) { options, _ in
        options.askOften()
        options.faults = .script(.lateAcknowledgements)
    }
}

extension [ScheduledFault] {
    /// Delays the incoming messages of each of three servers in turn.
    fileprivate static var everythingLate: [ScheduledFault] {
        (0..<9).flatMap { round in
            let (begin, late) = (UInt64.milliseconds(150) * UInt64(round), UInt32(round % 3))
            return [ScheduledFault(at: begin, .heal)]
                + (0..<3).filter { $0 != late }.map {
                    ScheduledFault(
                        at: begin + 1, .delay(from: NodeID($0), to: NodeID(late), nanoseconds: .milliseconds(45)))
                }
        }
    }

    /// Delays each server's incoming messages in turn, then drops its outgoing ones.
    ///
    /// The followers elect a new leader before the old one notices.
    fileprivate static var lateAcknowledgements: [ScheduledFault] {
        (0..<3).flatMap { (leader: UInt32) in
            let begin = UInt64.milliseconds(600) * UInt64(leader)
            let others = (0..<3).filter { $0 != leader }.map(NodeID.init)
            return others.map {
                ScheduledFault(at: begin, .delay(from: $0, to: NodeID(leader), nanoseconds: .milliseconds(180)))
            } + [
                ScheduledFault(at: begin + .milliseconds(200), .oneWay(from: [NodeID(leader)], to: others)),
                ScheduledFault(at: begin + .milliseconds(500), .heal),
            ]
        }
    }
}
