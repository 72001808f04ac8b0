import ProtocolKit

extension SystemNotes {
    static let etcd = SystemNotes(
        behaviour: [
            "Install it with `apt-get install etcd-server`. The driver needs `libnghttp2`.",
            """
            A private cluster has a quota of 8 GiB and compacts its history each minute. `buffered` sets \
            `--unsafe-no-fsync`, which needs 3.4.10.
            """,
            """
            Any local user can change a private cluster's keys and members, and so falsify a verdict. `mutual-tls=on` \
            prevents that, and costs throughput.
            """,
            "With `--connect`, a load creates keys under its prefix. A watch on all keys gets their events.",
            "The load's history takes up quota until you compact. Automatic compaction by revision comes sooner.",
            "Give the addresses of all members, because only those are asked for their quota. A learner gets no load.",
        ],
        verdict: [
            "With `reads=serializable`, the verdict only checks that each value was written.",
            """
            `UNAVAILABLE` and a full database count as unknown outcomes. Only errors that etcd raises before a \
            proposal count as not done.
            """,
        ],
        leavesOut: [
            """
            The load uses single keys, and no ranges or old revisions. etcd still keeps every revision on disk, which \
            `raft` doesn't.
            """
        ],
        limits: [
            "It needs etcd 3.4 or newer. Only 3.4.16, 3.4.23, 3.5.16 and 3.5.30 were run.",
            "A value has at most 760 KiB.",
            """
            With `--connect`, a load is refused if the quota is 90 % full, or if its free part is unknown. \
            `--allow-harm` doesn't change that.
            """,
            """
            The quota is read from `Status`, which may need an administrator, or from `/metrics`. If neither shows it, \
            set `free-mib`.
            """,
            """
            The load stops when it could have used half of the free quota, or when `Status` shows that only a quarter \
            of it is left.
            """,
        ])

    static let etcdLock = SystemNotes(
        behaviour: [
            "The servers are those of `etcd`, whose notes apply.",
            """
            Each user has a lease, which lasts a third longer than `--lease`, in whole seconds. etcd grants at least \
            1.5 election timeouts.
            """,
            """
            The lease is kept alive while the user waits, but not while it holds. A `--hold` beyond the lease acts as \
            a paused holder.
            """,
            """
            A waiter watches from the revision of its read, as the Go client does. etcd serves such a watch every 100 \
            ms, which limits a contended lock.
            """,
        ],
        leavesOut: [
            "After a failed operation, the client ends its session and opens another. Client libraries keep theirs."
        ])

    static let etcdWatch =
        watchLoad
        + SystemNotes(
            behaviour: [
                "The servers are those of `etcd`, whose notes apply."
            ],
            verdict: [
                """
                `complete` is violated if a watcher gets a write, but not an earlier one that was acknowledged or that \
                another watcher got.
                """,
                """
                A watcher resumes from its last revision, so a failover excuses no gap. A compaction excuses only the \
                changes that it removed.
                """,
            ],
            leavesOut: [
                "The load deletes no watched key, and uses no filters or progress notifications."
            ])
}
