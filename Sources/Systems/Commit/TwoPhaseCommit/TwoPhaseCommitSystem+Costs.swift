import ProtocolKit

extension TwoPhaseCommitSystem {
    /// The cost of an operation without conflicts, for N participants *touched by the transaction*.
    ///
    /// **A commit** with N ≥ 2: request, PREPARE, vote, reply are 4 delays; N PREPARE, N votes and N COMMIT are 3N
    /// messages. The prepare records are forced in parallel, then the commit record: 2 sync delays, N + 1 syncs (Gray &
    /// Lamport 2006, section 4). With `presumed=commit` the list of participants is forced before PREPARE is sent: 3
    /// and N + 2.
    ///
    /// **Acknowledgements** don't delay the reply. They are piggybacked on the next vote, and the record of the outcome
    /// is written with the next prepare record, so they cost nothing here. With `acknowledge=at-once` each is a message
    /// and a sync of its own, as in the papers: 4N messages and 2N + 1 syncs. A commit that is presumed isn't
    /// acknowledged.
    ///
    /// **An abort** because one of N votes no: the reply needs no other vote, so it takes 4 delays. N PREPARE, N votes,
    /// and N − 1 ABORT to those that have prepared are 3N − 1 messages. With `presumed=abort` no message waits for a
    /// disk, and only the N − 1 prepare records are synced. Otherwise two records are forced in sequence: the refusal
    /// and then the coordinator's abort record with `presumed=nothing`, or the list of participants and then the
    /// refusal with `presumed=commit`.
    ///
    /// **One participant** decides alone: request, PREPARE, vote, reply; 2 messages; one record, even for a refusal.
    ///
    /// **A last agent** decides once the others are prepared: 2 delays more, and a sync for the coordinator's record of
    /// it. The agent exchanges two messages and the others three each: 3N − 1. An abort doesn't get as far as the
    /// agent.
    ///
    /// **A read-only transaction** has no second phase and writes nothing: request, READ, values, PREPARE, vote, reply;
    /// 4N messages. One participant is read in one round.
    public func costs(nodes: Int) -> [OperationCost] {
        let all = nodes - 1
        return [
            committed("transfer", min(2, all)), committed("local", 1), committed("payout", all),
            aborted("overdraft", min(2, all)), .reading(all),
        ]
    }

    private func committed(_ kind: String, _ touched: Int) -> OperationCost {
        guard touched > 1 else { return alone(kind, "committed") }
        let acknowledges = settings.bank.acknowledgesAtOnce && settings.presumption != .commit
        let acknowledgements = acknowledges ? touched - (settings.hasLastAgent ? 1 : 0) : 0
        if settings.hasLastAgent {
            return OperationCost(
                kind: kind, outcome: "committed", messageDelays: 6, messages: 3 * touched - 1 + acknowledgements,
                syncDelays: 3, syncs: touched + 2 + acknowledgements, disksBusy: touched - 1)
        }
        let names = settings.presumption == .commit ? 1 : 0
        return OperationCost(
            kind: kind, outcome: "committed", messageDelays: 4, messages: 3 * touched + acknowledgements,
            syncDelays: 2 + names, syncs: touched + 1 + names + acknowledgements, disksBusy: touched)
    }

    private func aborted(_ kind: String, _ touched: Int) -> OperationCost {
        guard touched > 1 else { return alone(kind, "aborted") }
        let asked = settings.hasLastAgent ? touched - 1 : touched
        let isPresumed = settings.presumption == .abort
        let acknowledgements = settings.bank.acknowledgesAtOnce && !isPresumed ? asked - 1 : 0
        return OperationCost(
            kind: kind, outcome: "aborted", messageDelays: 4, messages: 3 * asked - 1 + acknowledgements,
            syncDelays: isPresumed ? 0 : 2, syncs: asked - 1 + (isPresumed ? 0 : 2) + acknowledgements)
    }

    private func alone(_ kind: String, _ outcome: String) -> OperationCost {
        OperationCost(kind: kind, outcome: outcome, messageDelays: 4, messages: 2, syncDelays: 1, syncs: 1)
    }
}

extension OperationCost {
    /// The cost of reading all accounts, in every commit protocol (see ``ReadMessage``).
    static func reading(_ participants: Int) -> OperationCost {
        participants == 1
            ? OperationCost(kind: "audit", messageDelays: 4, messages: 2, syncDelays: 0, syncs: 0, disksBusy: 0)
            : OperationCost(
                kind: "audit", messageDelays: 6, messages: 4 * participants, syncDelays: 0, syncs: 0, disksBusy: 0)
    }
}
