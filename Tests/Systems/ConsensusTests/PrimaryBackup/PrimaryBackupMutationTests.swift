import ProtocolKit
import Simulation
import Testing

@testable import Consensus

/// Exposes planted faults with hand-written schedules, which the correct protocol passes.
@Suite("Primary-backup's planted faults")
struct PrimaryBackupMutationTests {
    /// Node 2 hears nothing from node 0 for a while; then node 0, which may be the primary, crashes.
    private static let lagging = {
        var options = SimulationOptions(for: PrimaryBackupSystem.self)
        options.variant = VariantOptions([("mode", "async")])
        options.operations = 200
        options.faults = .script([
            ScheduledFault(at: .milliseconds(300), .oneWay(from: [NodeID(0)], to: [NodeID(2)])),
            ScheduledFault(at: .milliseconds(450), .kill(NodeID(0))),
            ScheduledFault(at: .milliseconds(451), .heal),
        ])
        return options
    }()

    @Test("electing the backup with the shorter log loses writes")
    func shortestLogWins() throws {
        var options = Self.lagging
        let sound = try SimulationCampaign.run(PrimaryBackupSystem.self, seeds: 1...10, options: options)
        #expect(sound.passed == 10, "\(sound.failures.map { "\($0.seed) \($0.outcome)" })")
        #expect(sound.coverage[.failedOver] > 0)
        options.mutation = PrimaryBackupMutation.shortestLogWins.name
        let mutated = try SimulationCampaign.run(
            PrimaryBackupSystem.self, seeds: 1...20, options: options, stopsAtFailure: true)
        let outcome = try #require(mutated.failures.first).outcome
        #expect(outcome.description.hasPrefix("violated: linearizable"), "\(outcome)")
    }

    private func options(_ mutation: PrimaryBackupMutation?) -> PrimaryBackupOptions {
        .with { $0.mutation = mutation }
    }

    @Test(
        "a backup that accepts updates from an old epoch loses committed entries",
        arguments: [nil, PrimaryBackupMutation.noViewCheck])
    func noViewCheck(mutation: PrimaryBackupMutation?) {
        // Node 0 was primary of epoch 3 with all; node 1 has become primary of epoch 4, with node 2's promise.
        let view = SteppedBackup.view(4, 1, 1, 2)
        var backup = SteppedBackup(2, options: options(mutation), promised: 4, view: view, log: [3, 4])
        var committed = CommittedIsHeldByMembers()
        var later = SteppedBackup(1, options: options(mutation), promised: 3, log: [3])
        later.elect(by: 2, end: (3, 1), promised: 3)
        later.persist()
        later.receive(.viewAcceptance(later.node.accepted.number), from: 2)
        later.match(2, from: 2)
        #expect(later.node.replica.commitIndex == LogIndex(2))
        #expect(committed.check([nil, later.node, backup.node], changed: 1) == nil)

        backup.receive(.update(Update(epoch: 3, after: 1, of: 3, [3])), from: 0)
        let wrong = committed.check([nil, later.node, backup.node], changed: 2)
        #expect((wrong != nil) == (mutation != nil))
    }

    @Test(
        "a lease that runs from a late answer outlives the backup's promise: a stale read",
        arguments: [nil, PrimaryBackupMutation.leaseFromReply])
    func lease(mutation: PrimaryBackupMutation?) throws {
        var options = options(mutation)
        options.reads = .lease
        var old = SteppedBackup.established(options: options)
        old.heartbeat()
        let sentAt = old.nanoseconds
        let heartbeat = try #require(old.updates(to: 1).last)

        // Node 1 hears the heartbeat at once; its answer takes most of a timeout.
        var backup = SteppedBackup(1, options: options, promised: 3, view: old.node.accepted, log: [3])
        backup.nanoseconds = sentAt
        backup.receive(.update(heartbeat), from: 0)
        old.nanoseconds = sentAt + SteppedBackup.timeout * 8 / 10
        old.match(1, from: 1)

        // Its lease promise has expired, so it becomes primary with node 2.
        backup.nanoseconds = sentAt
        backup.expireFailoverTimer()
        backup.nanoseconds = sentAt + SteppedBackup.timeout
        backup.promise(from: 2, view: old.node.accepted, end: (3, 1), promised: 3)
        backup.persist()
        backup.promise(from: 2, view: old.node.accepted, end: (3, 1))
        backup.persist()
        #expect(backup.node.role == .primary)

        old.nanoseconds = sentAt + SteppedBackup.timeout * 12 / 10
        old.request(.get(key: "k"))
        #expect(old.replies == (mutation == nil ? [] : [.absent]))
    }
}
