import ProtocolKit

extension SystemNotes {
    /// The load and the verdict of all systems of watches.
    static let watchLoad = SystemNotes(
        behaviour: [
            """
            Up to four users write each key. Each of the `watchers` has a connection of its own, and watches all these \
            keys.
            """,
            """
            A write ends when all watchers have its value. It doesn't wait for watchers on the other side of a \
            partition.
            """,
        ],
        verdict: [
            """
            `ordered` is violated if a watcher gets a value that wasn't written at that revision, or gets a revision \
            twice or out of order.
            """,
            "The verdict is `unknown` if a watcher still lacks an acknowledged write at the end, and has no later one.",
        ])
}
