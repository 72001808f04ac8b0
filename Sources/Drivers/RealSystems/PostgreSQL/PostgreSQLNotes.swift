import ProtocolKit

extension SystemNotes {
    static let postgreSQL = SystemNotes(
        behaviour: [
            "Install it with `apt-get install postgresql`. The driver needs `libpq`.",
            """
            A private server has a random password, and `max_connections` to fit the load. `buffered` sets \
            `fsync=off`.
            """,
            "Under root, the server runs as `nobody`. That user must be able to read its program and libraries.",
            """
            With `--connect`, a load creates one table in the first schema of the role's `search_path`, and drops it \
            at the end.
            """,
            "Standbys and archives get the load's log. A `pg_dump` that starts just as the table is dropped fails.",
            """
            Give the primary and its standbys in any order. After a failover, clients go on at the first host that \
            takes writes.
            """,
            """
            Through a pooler, statements aren't prepared, so the figures aren't comparable with direct ones. The \
            record then has `protocol=unprepared`.
            """,
            "The load shares a pool's queue with your application, unless it has a role of its own.",
            """
            Behind a pooler, a client waits for a statement that has timed out, so that no further sessions pile up. \
            One gives up after 2 s, the next after 6 s, then 14 s, and so on.
            """,
        ],
        verdict: [
            """
            A switchover is no violation. An acknowledged commit that an asynchronous standby lacks after a failover \
            is one.
            """
        ],
        leavesOut: [
            "A private server has no standby. Each operation is one statement on one row."
        ],
        limits: [
            "It needs PostgreSQL 10 or newer. Only 15.18 and 18.6 were run, and of poolers only PgBouncer 1.18.",
            "A value has at most 8 MiB.",
            """
            With `--connect`, a load is refused if a publication, an event trigger or a logical slot could pass its \
            table on. A database of its own avoids that.
            """,
            "A publication or a trigger that is created during a run isn't noticed.",
            "A load is also refused if synchronous standbys are missing, or unless exactly one server takes writes.",
            "A load must leave a tenth of each limit of connections free: the server's, the database's and the role's.",
            "The load stops at `max-growth-mib`, or when a slot holds back half of `max_slot_wal_keep_size`.",
        ])

    static let postgreSQLLock = SystemNotes(
        behaviour: [
            """
            The servers are those of `postgresql`. Its notes apply, except those about the table, slots and \
            synchronous standbys.
            """,
            """
            The load creates nothing. Its advisory locks have a random class, which keeps them apart from those of \
            applications.
            """,
            "Each user has a connection, and its lock ends with that connection.",
        ],
        leavesOut: [
            "The load takes no shared locks. There are no leases and no fencing tokens."
        ],
        limits: [
            "A pooler must be in session mode. The load then uses `pg_advisory_xact_lock`."
        ])

    static let postgreSQLBank = SystemNotes(
        behaviour: [
            "The servers are those of `postgresql`, whose notes apply.",
            """
            The load is that of `2pc`. A transfer prepares on one server after the other, in a fixed order that \
            prevents deadlocks.
            """,
            "With `--connect`, the addresses are independent servers. All must answer and take writes.",
            """
            A killed run may leave prepared transactions, which hold back `VACUUM`. `coordbench clean --remove` rolls \
            them back.
            """,
        ],
        verdict: [
            "Audits read without a common snapshot, so they may see a transfer half done."
        ],
        leavesOut: [
            "The client coordinates and logs no decision, so it does less work than `2pc`."
        ],
        limits: [
            "A load must leave a tenth of `max_prepared_transactions` free.",
            "A load is refused if the database has a logical slot with `two_phase`, unless you set `logical-slots=on`.",
        ])

    static let postgreSQLTransactions = SystemNotes(
        behaviour: [
            "The servers are those of `postgresql`, whose notes apply.",
            "The load and the verdict are those of `2pl`, whose notes on them apply.",
            """
            A private server has a `deadlock_timeout` of 10 ms. With PostgreSQL's default of 1 s, the default load \
            mostly waits.
            """,
            """
            Sessions set `enable_seqscan = off`. At `serializable`, a scan would lock the whole table and cause more \
            aborts.
            """,
        ],
        leavesOut: [
            "Every statement names one key, so the load tests no phantoms."
        ],
        limits: [
            "A pooler in statement mode is refused."
        ])
}
