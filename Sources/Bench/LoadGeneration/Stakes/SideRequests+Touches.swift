import ProtocolKit
import Records

/// What the latest crash in service has left in doubt.
struct CutShort {
    enum Subject {
        case write(any RenewableOperation)
        case lock(UInt16, lease: UInt64)
    }

    private static let most = 32

    /// The oldest comes first, since it is the likeliest to have met the crash.
    private var entries: [(subject: Subject, sent: UInt64)] = []
    private var changes = 0

    var subjects: [Subject] { entries.map(\.subject) }

    mutating func note(_ subject: Subject, sent: UInt64) {
        entries.insert((subject, sent), at: entries.firstIndex { $0.sent > sent } ?? entries.endIndex)
        if entries.count > Self.most { entries.removeLast() }
    }

    /// Each lock once, and only the oldest write. A usual change takes a crash too, and so costs a round.
    mutating func nextToChange() -> Subject? {
        guard changes < entries.count else { return nil }
        let subject = entries[changes].subject
        if case .write = subject, changes > 0 { return nil }
        changes += 1
        return subject
    }
}

// A node may finish a half-done write only when a request meets it, as Percolator does.
extension SideRequests {
    private var touchesKeys: Bool { session.plan.crashSeries?.hasIdleRecoveries == true }

    /// Keeps a user's operation that has ended without an answer.
    func note(cutShort operation: Operation?, sent: UInt64) {
        guard touchesKeys, let write = operation as? any RenewableOperation else { return }
        guard write.renewal(serial: 0, users: 0, options: session.plan.workload) != nil else { return }
        cutShort.note(.write(write), sent: sent)
    }

    /// The same for a request for a staked lock, or its release.
    func note(_ answer: Answer, ofLock lock: UInt16, lease: UInt64, sent: UInt64) {
        guard touchesKeys, case .indeterminate = answer else { return }
        cutShort.note(.lock(lock, lease: lease), sent: sent)
    }

    /// Reads the keys of those writes, and then changes some. A node may finish its work only for a write.
    @inline(never) @_semantics("optimize.sil.specialize.generic.never")
    func touchWritesInDoubt() { touch(cutShort.subjects.compactMap(firstRequest)[...]) }

    /// One at a time, so that the first of them gets the crash.
    private func touch(_ requests: ArraySlice<Operation>) {
        guard session.blackout != nil else { return }
        guard let request = requests.first else { return changeNextSubject() }
        send(request, by: livingClient(requests.startIndex), interruptsRecovery: true) { [self] answer, _ in
            if case .answered = answer { touch(requests.dropFirst()) }
        }
    }

    /// A read if the service has one, since a usual write could take the crash.
    private func firstRequest(to subject: CutShort.Subject) -> Operation? {
        guard case .write(let write) = subject else { return nil }
        if let witness = (write as? any WitnessedOperation)?.witness as? Operation { return witness }
        return write.readsBeforeRenewal.first as? Operation ?? renewal(of: write)
    }

    private func changeNextSubject() {
        switch cutShort.nextToChange() {
        case .write(let write): touch([renewal(of: write)])
        case .lock(let lock, let lease): take(lock, lease: lease)
        case nil: break
        }
    }

    /// A new user asks, since the next request of the old one may mend its last.
    @inline(never) @_semantics("optimize.sil.specialize.generic.never")
    private func take(_ lock: UInt16, lease: UInt64) {
        guard let source = ProvidedService.Source.self as? any LockStakingSource.Type else { return }
        var options = session.plan.workload
        options.leaseNanoseconds = lease
        renewals += 1
        acquire(
            from: { source.init(stakedLock: lock, user: $0, options: options) },
            user: PlannedTrial.firstTouchingUser + renewals, client: 0, interruptsRecovery: true
        ) { [self] release, _ in
            release? { [self] _ in touch([]) }
        }
    }
}
