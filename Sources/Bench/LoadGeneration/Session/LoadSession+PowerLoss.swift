import Measurement
import ProtocolKit
import Records

/// The first generator's part in the time before a loss of power.
struct PowerLossLeadUp {
    /// Stakes count in no figure, so they must be few among the operations.
    static let answersPerStake = 50

    private static let mostWrites = 100_000

    /// See ``BlackoutWrites/earlier``.
    private(set) var writes: [Range<UInt64>] = []
    /// How often a node is still to lose power.
    var losses: Int
    var answers = 0
    /// The reads for which the users wait after a loss.
    var reads: Visits?

    /// Nil without such a fault.
    init?(_ plan: PlannedTrial) {
        losses = plan.faults.count { $0.form?.powerLoss != nil }
        guard losses > 0 else { return nil }
    }

    mutating func note(write: Range<UInt64>) {
        if writes.count == Self.mostWrites { writes.removeFirst(Self.mostWrites / 2) }
        writes.append(write)
    }
}

extension LoadSession {
    /// Makes the users wait from a loss of power under their load. They would write over what it has lost.
    package func holdUsersUntilRead() {
        loop.perform { [self] in
            leadUp?.reads?.cancel()
            leadUp?.reads = service.makeVisitsToLatestWrites()
            if leadUp?.reads != nil { blackout = blackout ?? Blackout() }
        }
    }

    /// Ends that wait once the latest writes have been read. Call it when the nodes have been restarted.
    package func readLatestWrites() {
        loop.perform { [self] in
            guard let reads = leadUp?.reads else { return endBlackout() }
            reads.run(at: MonotonicClock.now()) { [unowned self] _ in
                guard leadUp?.reads === reads else { return }
                leadUp?.reads = nil
                endBlackout()
            }
        }
    }

    /// Takes an operation that has a follow-up. Unless it is one itself, it is a grant, which needs a sync.
    @inline(never)
    func noteHoldBeforePowerLoss(by user: Int, at now: UInt64) {
        let own = load.users[user]
        guard blackout == nil, own.sent < now, !load.recorder.kinds[Int(own.kind)].isFollowUp else { return }
        leadUp?.note(write: own.sent..<now)
    }

    @inline(never)
    func noteAnswerBeforePowerLoss(_ result: any Sendable, to operation: Any?, of user: Int, at now: UInt64) {
        let sent = load.users[user].sent
        let hasWritten = (operation as? any MixedOperation)?.hasWritten(result) == true
        if hasWritten { noteWriteInRow(ofKind: Int(load.users[user].kind), sent: sent) }
        guard blackout == nil, phase <= .window else { return }
        // The further losses of power judge the writes that follow the planned ones.
        if sent < now, hasWritten { leadUp?.note(write: sent..<now) }
        guard let answers = leadUp?.answers, leadUp?.losses != 0 else { return }
        leadUp?.answers += 1
        guard answers % PowerLossLeadUp.answersPerStake == 0 else { return }
        // The user's own bookkeeping comes first.
        loop.alarms.set(at: now) { [unowned self] in if blackout == nil, phase <= .window { stakes?.placeEarly(at: $0) }
        }
    }
}
