import ProtocolKit

// A node may finish a half-done write only when a request meets it, as Percolator does.
extension SideRequests {
    private static var mostTouches: Int { 32 }

    /// Keeps a user's operation that has ended without an answer.
    func note(cutShort operation: Operation?, sent: UInt64) {
        guard let operation, session.plan.crashSeries?.hasIdleRecoveries == true else { return }
        let write = operation as? any RenewableOperation
        guard write?.renewal(serial: 0, users: 0, options: session.plan.workload) != nil else { return }
        cutShort.insert((operation, sent), at: cutShort.firstIndex { $0.sent > sent } ?? cutShort.endIndex)
        if cutShort.count > Self.mostTouches { cutShort.removeLast() }
    }

    /// Sends a request to the keys of each of those writes. The oldest is the likeliest to have met the crash.
    @inline(never) @_semantics("optimize.sil.specialize.generic.never")
    func touchWritesInDoubt() { touch(cutShort.compactMap { request(touching: $0.operation) }[...]) }

    /// One at a time, so that the first of them gets the crash.
    private func touch(_ requests: ArraySlice<Operation>) {
        guard let request = requests.first, session.blackout != nil else { return }
        send(request, by: livingClient(requests.startIndex), interruptsRecovery: true) { [self] answer, _ in
            if case .answered = answer { touch(requests.dropFirst()) }
        }
    }

    /// A read if the service has one, since a usual write could take the crash.
    private func request(touching operation: Operation) -> Operation? {
        if let witness = (operation as? any WitnessedOperation)?.witness as? Operation { return witness }
        guard let write = operation as? any RenewableOperation else { return nil }
        return write.readsBeforeRenewal.first as? Operation ?? renewal(of: write)
    }
}
