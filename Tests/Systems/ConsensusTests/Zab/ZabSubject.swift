import ProtocolKit
import Simulation

@testable import Consensus

/// Zab, for the tests that all protocols share.
enum ZabSubject {
    static let subject = Subject(
        ZabSystem.self, seeds: 2, load: { $0.operations = 300 },
        survives: [
            ("zab", [3, 5, 7]), ("zab[reads=sync]", [3]), ("zab[batch=1,pipeline=1]", [3]),
            ("zab[serves=leader,snapshot-bytes=4096]", [3]), ("zab[serves=followers,reads=sync]", [3]),
        ],
        costs: [
            ("zab", [1, 3, 5, 7]), ("zab[reads=sync]", [1, 3]), ("zab[batch=1]", [3]), ("zab[serves=leader]", [3]),
            ("zab[serves=leader,reads=sync]", [3]), ("zab[serves=followers]", [3]),
            ("zab[serves=followers,reads=sync]", [3]),
        ],
        messages: ZabWireTests.messages, planted: Subject.planted(catches),
        byHand: [ZabMutation.readOvertakesWrite.name])

    private static let onePrimary = ["one complete primary an epoch", "primary integrity"]

    private static let catches: [(ZabMutation, Ordeal, [String])] = [
        (.mergeEpochs, interrupted, onePrimary),
        (.forgetAcceptedEpoch, interrupted, onePrimary),
        (.commitWithoutQuorum, interrupted, onePrimary),
        (.electByID, interrupted, onePrimary),
        (.broadcastEarly, interrupted, onePrimary + ["state-machine-safety"]),
        (.noTruncate, interrupted, onePrimary + ["state-machine-safety", "log-matching"]),
        (.skipSync, outages, onePrimary),
        (.acknowledgeNewLeaderEarly, unsynced, onePrimary),
        (.serveClientAhead, wandering, ["sequential"]),
        (.syncWithoutQuorum, lateAcknowledgements, ["linearizable"]),
    ]

    /// Back-to-back elections and single proposals, so that a leader can fail between any two.
    private static let interrupted = Ordeal(
        "interrupted", ZabSystem.self, "zab[election-ms=20,batch=1,pipeline=1]", seeds: 2...3
    ) { options, rates in
        options.operations = 200
        rates[.crash] = .every(20, lasting: 5...60)
        rates[.partition] = .every(60, lasting: 5...60)
        options.slowNetwork()
    }

    /// All processes crash together while much is unsynced.
    private static let outages = Ordeal("outages", ZabSystem.self, "zab[election-ms=60]", seeds: 1...2) {
        options, rates in
        options.operations = 200
        rates[.crash] = .every(60, lasting: 5...100)
        rates[.blackout] = .every(150, lasting: 5...60)
        options.disk.maximumSyncNanoseconds = .milliseconds(40)
    }

    /// Crashes that lose all unsynced writes, often during synchronisation.
    private static let unsynced = Ordeal("unsynced", ZabSystem.self, "zab[election-ms=20]", seeds: 3...4) {
        options, rates in
        options.operations = 100
        rates[.crash] = .every(20, lasting: 5...30)
        rates[.oneWay] = .every(60, lasting: 5...60)
        options.disk.keepsRandomPrefix = false
        options.disk.maximumSyncNanoseconds = .milliseconds(40)
    }

    /// Clients that move from server to server, and servers that hear of commits at very different times.
    private static let wandering = Ordeal("wandering", ZabSystem.self, "zab", seeds: 1...2) { options, rates in
        options.operations = 200
        rates[.disconnect] = .every(5)
        rates[.slowLink] = .every(20, lasting: 50...300)
        rates[.partition] = .every(100, lasting: 20...200)
        options.workload.keyCount = 2
        options.workload.mix = .of("get=70,put=30")
        options.thinkNanoseconds = .milliseconds(5)
    }

    /// Each leader in turn receives its acknowledgements late and is then cut off.
    private static let lateAcknowledgements = Ordeal(
        "late acknowledgements", ZabSystem.self, "zab[reads=sync]", seeds: 1...2
    ) { options, _ in
        options.askOften(clients: 16, reads: 95)
        options.faults = .script(.lateAcknowledgements)
    }
}

extension [ScheduledFault] {
    /// Delays each leader's incoming messages in turn, then its outgoing ones, without breaking connections.
    ///
    /// The followers elect a new leader before the old one notices.
    fileprivate static var lateAcknowledgements: [ScheduledFault] {
        ([2, 1, 2] as [UInt32]).enumerated().flatMap { round, leader in
            let others = (0..<3).filter { $0 != leader }.map(NodeID.init)
            func delays(from time: UInt64, of milliseconds: UInt64, toLeader: Bool) -> [ScheduledFault] {
                others.map { other in
                    ScheduledFault(
                        at: .milliseconds(1_200) * UInt64(round) + .milliseconds(time),
                        .delay(
                            from: toLeader ? other : NodeID(leader), to: toLeader ? NodeID(leader) : other,
                            nanoseconds: .milliseconds(milliseconds)))
                }
            }
            return delays(from: 0, of: 250, toLeader: true) + delays(from: 300, of: 900, toLeader: false)
                + delays(from: 1_000, of: 0, toLeader: true) + delays(from: 1_000, of: 0, toLeader: false)
        }
    }
}
