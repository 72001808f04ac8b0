import ProtocolKit

extension SystemNotes {
    static let redisLock =
        judgedLock
        + SystemNotes(
            behaviour: [
                """
                The lease starts just before the first request is sent. The client subtracts 1 % plus 2 ms for clock \
                drift.
                """,
                """
                Two clients may hold a lock if a server's wall clock jumps forward, or if it restarts with \
                `restart=forget`.
                """,
                "With `restart=delay` a restarted server answers `LOADING` for `longest-lease`.",
                "A grant waits for the disk only with `restart=log`, even under `--durability synced`.",
                "`--connect` also takes real Redis servers.",
            ],
            verdict: [
                "With `extensions`, the verdict covers only the first lease of a hold."
            ],
            leavesOut: [
                "Fencing tokens and a queue. A resource can't refuse a late write, and waiters are served in no order.",
                """
                A Lua interpreter. The server recognises the owner-checking scripts of Redis's documentation and of \
                redis-py's `Lock` (3.5 to 8.2), and refuses all others.
                """,
            ],
            limits: [
                "A server keeps at most 1,048,576 keys. A key has up to 512 bytes, and a value up to 128."
            ],
            commands: [
                "SET key value NX [PX ms | EX s]": "`OK`, or null if the key exists. There is no `SET` without `NX`.",
                "GET key": "The value, or null.",
                "DEL key": "1, or 0 if there was no such key.",
                "PEXPIRE key ms": "1, or 0 if there is no such key.",
                "PTTL key": "Milliseconds until the key expires. It is -1 without an expiry, and -2 without the key.",
                "EVAL script 1 key value [ms]": "Deletes the key, or sets its expiry, if it holds the value: 1 or 0.",
                "SCRIPT LOAD script": "The digest of a known script, for `EVALSHA`.",
            ])

    static let redlock =
        redisLock
        + SystemNotes(
            behaviour: [
                "An acquisition and a release each cost 2N messages between the client and the servers.",
                "Real servers must be independent: no replicas of each other, and no Redis Cluster.",
            ])
}
