import ProtocolKit
import Simulation

@testable import Consensus

/// Primary-backup, for the tests that all protocols share.
enum PrimaryBackupSubject {
    static let subject = Subject(
        PrimaryBackupSystem.self, seeds: 6,
        survives: [
            ("primary-backup", [1, 2, 3, 5]), ("primary-backup[reads=lease]", [3]),
            ("primary-backup[batch=1,pipeline=1]", [3]), ("primary-backup[copies=one]", [3]),
            ("primary-backup[snapshot-bytes=4096]", [3]),
            ("primary-backup[snapshot-bytes=4096,reads=lease,copies=one,sessions=on]", [5]),
        ],
        costs: [
            "primary-backup", "primary-backup[reads=lease]", "primary-backup[batch=1]", "primary-backup[mode=async]",
            "primary-backup[mode=async,reads=lease]",
        ].map { ($0, [1, 2, 3, 5, 7]) },
        messages: PrimaryBackupWireTests.messages, planted: Subject.planted(catches), byHand: byHand.map(\.name))

    private static let catches: [(PrimaryBackupMutation, Ordeal, [String])] = [
        (.acknowledgeBeforeBackups, harsh, ["committed-is-held-by-members"]),
        (.dropWithoutViewChange, harsh, ["committed-is-held-by-members"]),
        (.promiseNotPersisted, harsh, ["promises-are-kept"]),
        (.viewNotPersisted, harsh, ["promises-are-kept"]),
        (.skipSync, harsh, ["committed-is-held-by-members"]),
        (.readWithoutCheck, harsh, ["linearizable"]),
        (.readBeforeCaughtUp, harsh, ["linearizable"]),
        (.staleCandidate, oneCopy, ["leader-completeness"]),
        (.admitUnsynchronised, oneCopy, ["leader-completeness"]),
    ]

    /// ``PrimaryBackupMutationTests`` and ``PipelineSimulationTests`` show these.
    private static let byHand: [PrimaryBackupMutation] = [
        .shortestLogWins, .noViewCheck, .leaseFromReply, .readOvertakesWrite,
    ]

    private static let harsh = Ordeal.harsh(PrimaryBackupSystem.self, "primary-backup", seeds: 1...20)
    private static let oneCopy = Ordeal.harsh(PrimaryBackupSystem.self, "primary-backup[copies=one]", seeds: 1...20)
}
