import ProtocolKit
import Simulation

@testable import Consensus

/// The two systems of registers, for the tests that all protocols share.
enum RegisterSubjects {
    static let abd = Subject(
        ABDSystem.self,
        survives: [
            ("abd", [1, 3, 5]), ("abd[reads=one-phase]", [3]), ("abd[batch=1,pipeline=1]", [3]),
            ("abd[snapshot-bytes=4096]", [3]),
        ],
        costs: ["abd", "abd[reads=one-phase]", "abd[batch=1]"].map { ($0, [1, 3, 5, 7]) }, messages: messages,
        planted: Subject.planted(abdCatches), byHand: abdByHand.map(\.name))

    static let voting = Subject(
        VotingSystem.self,
        survives: [
            ("voting", [3, 5]), ("voting[write-back=on]", [3]), ("voting[r=1]", [3]),
            ("voting[weights=2/1/1,r=2]", [3]),
            ("voting[weights=2/1/1/0,r=2,write-back=on]", [4]),
        ],
        costs: [
            ("voting", [1, 3, 5, 7]), ("voting[r=1]", [3, 5, 7]), ("voting[write-back=on]", [3, 5, 7]),
            ("voting[r=2,write-back=on]", [3, 5, 7]), ("voting[r=1,write-back=on]", [3, 5, 7]),
            ("voting[weights=1/1/1,r=1,w=3]", [3]),
        ],
        messages: [], planted: Subject.planted(votingCatches),
        byHand: [RegisterFault.staleAnswers.name, RegisterFault.readOvertakesWrite.name])

    private static let messages: [RegisterMessage] = {
        let tag = RegisterTag(sequence: 7, node: NodeID(2), incarnation: 1, counter: 40)
        return [
            .nothing(3), .holding(3, tag, "value", [.durable, .value]), .store(3, tag, "key", "value"), .acknowledge(3),
            .transferRequest(replacedIn: 2, incarnation: 3, from: RegisterPosition(1, 2)),
            .transferPart(incarnation: 3, from: RegisterPosition(1, 2), next: nil, RegisterItems(count: 0, body: "")),
            .transferPart(
                incarnation: 3, from: RegisterPosition(1, 2), next: RegisterPosition(2, 0),
                RegisterItems(count: 0, body: "")),
        ]
    }()

    private static let abdCatches: [(RegisterFault, Ordeal, [String])] = [
        (.skipWriteBack, threeNodes, []), (.skipSync, threeNodes, []), (.smallQuorum, threeNodes, []),
        (.overwriteNewer, threeNodes, []), (.forgetIncarnation, threeNodes, []), (.forgetCounter, threeNodes, []),
        (.forgetWriter, threeNodes, []), (.countTwice, fiveNodes, []), (.assumeDurable, onePhase, []),
    ]

    /// ``ABDReplicaTests`` and ``PipelineSimulationTests`` show these.
    private static let abdByHand: [RegisterFault] = [
        .staleAnswers, .trustReplacement, .forgetReplacement, .readOvertakesWrite,
    ]

    private static let votingCatches: [(RegisterFault, Ordeal, [String])] = [
        (.countRepresentatives, weighted, []), (.narrowRead, equalVotes, []), (.narrowWrite, equalVotes, []),
        (.ownVersion, equalVotes, []), (.skipSync, equalVotes, []), (.acknowledgeBeforeQuorum, equalVotes, []),
        (.overwriteNewer, equalVotes, []), (.staleWriteBack, writingBack, []), (.forgetWriter, equalVotes, []),
    ]

    private static let threeNodes = harsh(ABDSystem.self, "abd", seeds: 1...30)
    private static let fiveNodes = harsh(ABDSystem.self, "abd", nodes: 5, seeds: 1...10)
    private static let onePhase = harsh(ABDSystem.self, "abd[reads=one-phase]", seeds: 1...30)
    private static let equalVotes = harsh(VotingSystem.self, "voting", seeds: 1...10)
    private static let weighted = harsh(VotingSystem.self, "voting[weights=3/1/1]", seeds: 1...10)
    private static let writingBack = harsh(VotingSystem.self, "voting[write-back=on]", seeds: 1...4)

    /// Few keys, and messages that come twice.
    private static func harsh<System: ClusterSystem>(
        _ system: System.Type, _ variant: String, nodes: Int = 3, seeds: ClosedRange<UInt64>
    ) -> Ordeal {
        Ordeal.harsh(system, variant, nodes: nodes, seeds: seeds) { options in
            options.workload.keyCount = 2
            options.network.duplication = 0.05
        }
    }
}
