import ProtocolKit
import Simulation

@testable import Consensus

/// Paxos, for the tests that all protocols share.
enum PaxosSubject {
    static let subject = Subject(
        PaxosSystem.self, seeds: 2, load: { $0.operations = 200 },
        survives: [
            ("paxos", [1, 3, 5]), ("paxos[phase2-quorum=2]", [5]), ("paxos[snapshot-bytes=4096,sessions=on]", [3]),
        ],
        costs: [("paxos", [3, 5, 7]), ("paxos[phase2-quorum=1]", [3])], messages: PaxosWireTests.messages,
        planted: Subject.planted(catches), byHand: [PaxosFault.countOtherBallot.name])

    private static let catches: [(PaxosFault, Ordeal, [String])] = [
        (.acceptBelowPromise, crashes, ["chosen-stability"]),
        (.forgetPromise, crashes, ["promises"]),
        (.proposeOwnValue, crashes, ["chosen-stability"]),
        (.smallPhase1Quorum, crashes, ["chosen-stability"]),
        (.skipSync, alone, ["chosen-stability"]),
        (.reuseBallot, alone, ["chosen-stability"]),
        (.acknowledgeBeforeQuorum, contention, ["chosen-stability"]),
        (.learnLowerBallot, contention, ["chosen-stability"]),
        (.renameDecree, increments, ["linearizable"]),
    ]

    /// Nodes that crash for a moment, and disks slow enough that a crash finds something unsynced.
    private static let crashes = Ordeal("crashes", PaxosSystem.self, "paxos", seeds: 1...2) { options, rates in
        options.operations = 60
        options.workload.keyCount = 2
        rates[.crash] = .every(15, lasting: 1...5)
        rates[.slowDisk] = .every(30, lasting: 5...60)
        options.disk.maximumSyncNanoseconds = .milliseconds(10)
    }

    /// Like `crashes`, with a phase-1 quorum of one, so that any state one acceptor loses matters.
    private static let alone = Ordeal(
        "alone", PaxosSystem.self, "paxos[phase1-quorum=1,backoff-us=100]", seeds: 4...5
    ) { options, rates in
        options.operations = 100
        options.workload.keyCount = 2
        rates[.crash] = .every(15, lasting: 1...5)
        rates[.slowLink] = .every(10, lasting: 5...60)
        rates[.slowDisk] = .every(20, lasting: 5...60)
        options.disk.maximumSyncNanoseconds = .milliseconds(5)
    }

    /// Five nodes that hear each other late or not at all, and outbid each other all the time.
    private static let contention = Ordeal(
        "contention", PaxosSystem.self, "paxos[backoff-us=100]", seeds: 3...4
    ) { options, rates in
        options.operations = 60
        options.nodes = 5
        incrementOneKey(&options)
        rates[.crash] = .every(30, lasting: 1...5)
        rates[.slowLink] = .every(10, lasting: 5...60)
        rates[.partition] = .every(60, lasting: 5...60)
        options.disk.maximumSyncNanoseconds = .milliseconds(10)
    }

    private static let increments = Ordeal("increments", PaxosSystem.self, "paxos", seeds: 3...4) { options, rates in
        options.operations = 150
        incrementOneKey(&options)
        rates[.crash] = .every(100, lasting: 1...5)
        rates[.slowLink] = .every(30, lasting: 5...60)
    }

    /// Mixes reads with increments, which reveal duplicate execution.
    @Sendable private static func incrementOneKey(_ options: inout SimulationOptions) {
        options.workload.keyCount = 1
        options.workload.mix = .of("increment=50,get=50")
    }
}
