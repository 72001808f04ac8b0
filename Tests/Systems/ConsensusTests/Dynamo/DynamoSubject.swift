import ProtocolKit
import Simulation

@testable import Consensus

/// Dynamo, for the tests that all protocols share.
enum DynamoSubject {
    static let subject = Subject(
        DynamoSystem.self, seeds: 4,
        load: { options in
            options.workload.mix = .of("get=45,put=45,delete=10")
            var rates = FaultRates.chaos
            rates[.clockJump] = .every(700)
            options.faults = .random(rates)
        },
        survives: [
            ("dynamo", [1, 3]), ("dynamo[conflicts=version-vectors]", [3]), ("dynamo[r=1,w=1]", [3]),
            ("dynamo[hints=off,snapshot-bytes=4096]", [3]), ("dynamo[n=5,r=3,w=3]", [5]),
            ("dynamo[conflicts=version-vectors,hints=off,read-repair=off,timeout-ms=200]", [3]), ("dynamo[n=3]", [5]),
            ("dynamo[n=3,routing=server,conflicts=version-vectors,snapshot-bytes=4096]", [5]),
            ("dynamo[n=2,routing=server,hints=off]", [4]), ("dynamo[n=3,routing=server,r=1,w=1]", [5]),
        ],
        costs: [
            "dynamo", "dynamo[n=7]", "dynamo[conflicts=version-vectors]", "dynamo[r=1,w=1]", "dynamo[r=1,w=3]",
            "dynamo[hints=off,read-repair=off,anti-entropy-ms=0]", "dynamo[n=1]",
        ].map { ($0, [1, 3, 5, 7]) },
        messages: DynamoWireTests.messages, planted: Subject.planted(catches), byHand: byHand.map(\.name))

    private static let catches: [(DynamoFault, Ordeal, [String])] = [
        (.dropHint, lastWriterWins, ["hint-delivery"]),
        (.acknowledgeBeforeW, lastWriterWins, ["acknowledged-writes"]),
        (.skipSync, lastWriterWins, ["acknowledged-writes"]),
        (.reuseVersionCounter, versionVectors, ["version-uniqueness"]),
        (.overwriteNewer, lastWriterWins, ["replica-order"]),
        (.forgetSibling, versionVectors, ["no-lost-update"]),
        (.ignoreContext, versionVectors, ["sibling-concurrency"]),
        (.dropTombstoneEarly, withoutHints, ["replica-order"]),
    ]

    /// ``DynamoMutationTests`` shows these.
    private static let byHand: [DynamoFault] = [.readOvertakesWrite, .skipRange]

    private static let lastWriterWins = harsh("dynamo")
    private static let versionVectors = harsh("dynamo[conflicts=version-vectors]")
    private static let withoutHints = harsh("dynamo[hints=off]")

    private static func harsh(_ variant: String) -> Ordeal {
        Ordeal.harsh(DynamoSystem.self, variant, seeds: 1...10) { $0.workload.mix = .of("get=40,put=45,delete=15") }
    }
}
