import ProtocolKit

extension SystemNotes {
    static let zooKeeper = SystemNotes(
        behaviour: [
            "Install it with `apt-get install libzookeeper-java default-jre-headless`.",
            """
            A private cluster has a heap of 1,000 MiB, no limit of connections and no admin server. It logs only \
            errors.
            """,
            """
            Any local user can change a private cluster's nodes, and so falsify a verdict. A network namespace for the \
            run prevents that.
            """,
            "`cas` is a read, and then a write with the version that was read.",
            """
            With `--connect`, a load creates a tree that any client may change, and a session for each connection. A \
            recursive watch above the tree gets its events.
            """,
        ],
        verdict: [
            """
            The promise is sequential even with `reads=sync`, because a sync asks no quorum. Transaction IDs also show \
            whether an acknowledged write was lost.
            """,
            """
            The check of sequential consistency is a search. It may end as `unknown` after many writes have timed out.
            """,
        ],
        leavesOut: [
            """
            The load uses no `multi` and no observers. ZooKeeper still keeps a tree with access rights and sessions, \
            which `zab` doesn't.
            """
        ],
        limits: [
            "It needs ZooKeeper 3.5 or newer. Only 3.8.0, 3.9.3 and 3.9.6 were run.",
            "A value has at most 1,000,000 bytes.",
            "With `--connect`, a load that may store over 256 MiB is refused. `--allow-harm` runs it.",
            """
            The same holds if it needs over half of what is free of a hard quota, or over three quarters of this \
            host's free connections.
            """,
            "A server shows `maxClientCnxns` only if it answers `conf`. Otherwise 60 is assumed.",
        ])

    static let zooKeeperLock = SystemNotes(
        behaviour: [
            "The servers are those of `zookeeper`, whose notes apply.",
            """
            Each user has a session, which sends no pings during a hold. A `--hold` beyond the session acts as a \
            paused holder.
            """,
        ],
        leavesOut: [
            "After a failed operation, the client ends its session and opens another. Client libraries keep theirs.",
            "The recipes for shared and revocable locks.",
        ])

    static let zooKeeperWatch =
        watchLoad
        + SystemNotes(
            behaviour: [
                "The servers are those of `zookeeper`, whose notes apply.",
                "A watcher reads the node again after each event, so it may skip changes.",
            ],
            verdict: [
                "`ordered` is also violated if a watcher reads a change before its watch has fired."
            ],
            leavesOut: [
                "The load sets no persistent or recursive watches."
            ])
}
