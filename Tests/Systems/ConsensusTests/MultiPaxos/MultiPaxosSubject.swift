import ProtocolKit
import Simulation

@testable import Consensus

/// Multi-Paxos, for the tests that all protocols share.
enum MultiPaxosSubject {
    static let subject = Subject(
        MultiPaxosSystem.self, seeds: 2, load: { $0.operations = 200 },
        survives: [
            ("multi-paxos", [1, 3, 5]), ("multi-paxos[phase2-quorum=2]", [5]),
            ("multi-paxos[reads=read-index,batch=1,pipeline=1]", [3]), ("multi-paxos[parallel=off]", [3]),
            ("multi-paxos[reads=lease,snapshot-bytes=4096,sessions=on]", [3]),
        ],
        costs: [
            ("multi-paxos", [3, 5, 7]), ("multi-paxos[reads=read-index]", [3]), ("multi-paxos[reads=lease]", [3]),
            ("multi-paxos[parallel=off]", [3]), ("multi-paxos[batch=1]", [3]), ("multi-paxos[phase2-quorum=1]", [3]),
        ],
        messages: MultiPaxosWireTests.messages, planted: Subject.planted(catches), byHand: byHand.map(\.name))

    private static let catches: [(MultiPaxosMutation, Ordeal, [String])] = [
        (.acceptBelowPromise, alone, ["promises"]),
        (.forgetPromise, alone, ["promises"]),
        (.skipSync, alone, ["chosen-stability"]),
        (.reuseBallot, alone, ["chosen-stability"]),
        (.acknowledgeBeforeQuorum, alone, ["chosen-stability"]),
        (.adoptAsDecided, alone, ["chosen-stability"]),
        (.proposeOwnValue, overlap, ["chosen-stability"]),
        (.smallPhase1Quorum, overlap, ["chosen-stability"]),
        (.promiseWithoutDecided, overlap, ["chosen-stability"]),
        (.snapshotAhead, overlap, ["state-machine-safety"]),
        (.readWithoutQuorum, reads, ["linearizable"]),
    ]

    /// Faults that need a precisely delayed reply, a gap found by the final leader, or pipelining clients
    /// (``PipelineSimulationTests``).
    private static let byHand: [MultiPaxosMutation] = [.countOtherBallot, .leaveGaps, .readOvertakesWrite]

    /// Frequent crashes with slow disks and a phase-1 quorum of one, so that any state one acceptor loses matters.
    private static let alone = Ordeal(
        "alone", MultiPaxosSystem.self, "multi-paxos[election-ms=20,phase1-quorum=1]", seeds: 4...5
    ) { options, rates in
        options.operations = 100
        options.workload.keyCount = 2
        rates[.crash] = .every(15, lasting: 1...5)
        rates[.slowDisk] = .every(20, lasting: 5...60)
        options.disk.maximumSyncNanoseconds = .milliseconds(10)
        options.network.delay = .exponential(
            minimum: .microseconds(50), mean: .milliseconds(1), maximum: .milliseconds(10))
    }

    /// Five nodes that are cut off and crash, small snapshots, and messages that are lost, come twice and out of order.
    private static let overlap = Ordeal(
        "overlap", MultiPaxosSystem.self, "multi-paxos[election-ms=20,snapshot-bytes=4096,batch=1]", seeds: 5...6
    ) { options, rates in
        options.operations = 200
        options.workload.keyCount = 2
        options.nodes = 5
        rates[.crash] = .every(50, lasting: 5...60)
        rates[.partition] = .every(40, lasting: 20...200)
        options.network.loss = 0.1
        options.network.duplication = 0.1
        options.network.reordering = 0.2
    }

    /// Read-heavy clients with short timeouts, so that some stay with an old leader and some find the new one.
    private static let reads = Ordeal(
        "reads", MultiPaxosSystem.self, "multi-paxos[election-ms=100,reads=lease]", seeds: 12...13
    ) { options, rates in
        rates[.crash] = .every(100, lasting: 1...5)
        rates[.slowLink] = .every(30, lasting: 100...300)
        rates[.partition] = .every(50, lasting: 100...200)
        options.askOften()
        options.operations = 500
    }
}
