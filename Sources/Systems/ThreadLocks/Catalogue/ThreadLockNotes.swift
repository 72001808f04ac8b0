import Variants

extension SystemNotes {
    static let threadLock = SystemNotes(
        behaviour: [
            """
            `--clients` is the number of threads. `--hold` is the work in the critical section, and `--think` the mean \
            work outside.
            """,
            "`--value-size` is the number of guarded bytes. A critical section writes to each of their cache lines.",
            "`--mix read=95,acquire=5` adds readers. A lock without a shared mode serves them one at a time.",
            "Latency is the time from asking for the lock to having it.",
            """
            `threads_per_1000_acquisitions` shows how many threads share the lock at a time. A lock can be fair over a \
            second, and serve only two threads for most of it.
            """,
            """
            With more threads than processors, a lock that serves in order must wait until the next thread runs. The \
            report warns of these rows.
            """,
        ],
        verdict: [
            "Exclusion is checked from inside the critical section. With one thread the verdict is `unknown`.",
            "The order of arrival is checked after the measured window, if the lock promises it.",
            "The verdict is `violated` if no thread acquires the lock for 5 s.",
        ],
        leavesOut: [
            "Reentrancy, condition variables and use across processes."
        ],
        limits: [
            "A trial has at most 1,024 locks, and each guards at most 1,024 cache lines."
        ])

    static let phaseFairLock = SystemNotes(
        verdict: [
            "Phase fairness is checked too: after a reader has arrived, at most one writer enters before it."
        ])

    static let malthusianLock = SystemNotes(
        behaviour: [
            "Passive threads can wait for a long time."
        ],
        leavesOut: [
            """
            The paper's hand-over to any sleeping thread, which forms convoys. Only the eldest passive thread gets the \
            lock in its sleep.
            """
        ])
}
