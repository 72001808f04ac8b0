import Verification

extension LockHoldRecord {
    /// The acquisition, the time in which its user could rely on it, and the moment at which the release was sent.
    ///
    /// - Parameter number: the checkers' number of its lock.
    func events(numbered number: UInt16?) -> [Counterexample.Event] {
        let alias = number.flatMap { $0 == lock ? nil : " (the checker's lock \($0))" } ?? ""
        let name = "lock \(lock)\(alias)" + (token == 0 ? "" : " token \(token)") + (isShared ? ", shared" : "")
        func event(_ label: String, from start: UInt64, to end: UInt64) -> Counterexample.Event {
            Counterexample.Event(
                actor: "client \(user)", label: label, startNanoseconds: start, endNanoseconds: end == .max ? nil : end)
        }
        var all = [event("acquire \(name) → granted", from: requested, to: granted)]
        if released >= granted { all.append(event("holds \(name)", from: granted, to: released)) }
        guard ended > 0 else { return all }
        let lateness = ended > released ? ", after its lease" : ""
        return all + [
            event("release \(name)\(lateness) → \(wasKept ? "released" : "not confirmed")", from: ended, to: ended)
        ]
    }
}

extension LockRefusalRecord {
    var event: Counterexample.Event {
        Counterexample.Event(
            actor: "a client", label: "acquire lock \(lock) → refused", startNanoseconds: received,
            endNanoseconds: received)
    }
}
