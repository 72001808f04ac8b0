import ProtocolKit

extension SystemNotes {
    /// The notes of every system whose history `LockJudge` judges.
    package static let judgedLock = SystemNotes(
        behaviour: [
            "By default 16 clients take 8 locks, and hold each for 100 µs."
        ],
        verdict: [
            """
            A hold lasts from the grant's arrival until the client sends the release, or can know that the lease has \
            ended. Two holds that overlap make the verdict `violated`.
            """,
            """
            A client that stalls past its lease can meet the next holder. Such overlaps and stale writes are counted, \
            and aren't violations.
            """,
            """
            A property is `correct` only if the run could have refuted it. For exclusion, a request must have met a \
            held lock.
            """,
            """
            Empty holds never overlap. So `--hold 0` leaves exclusion `unknown`, unless each hold includes another \
            operation.
            """,
            """
            A release that is denied within its lease has freed nothing. Another grant before that lease ends is a \
            violation.
            """,
        ])

    /// The notes of a service with a queue for each lock and a guarded resource.
    package static let fencedQueue = SystemNotes(
        verdict: [
            """
            Only a hold that outlasts its lease tests the guarded resource. Without one, `fencing` covers only the \
            tokens.
            """,
            "The order of arrival is the one that the service reports with its grants.",
        ])

    /// The commands about a lock that is already held.
    package static let heldLockCommands = SystemNotes(
        commands: [
            "RENEW name owner token lease-ms": "1 if the lock is still the owner's. Its lease restarts.",
            "UNLOCK name owner token": "1 if the lock was still the owner's.",
            "FENCEDSET name token":
                "The number of the write to the guarded resource. It is negative for a stale token.",
        ])
}
