import ProtocolKit

extension SystemNotes {
    static let redisServer = SystemNotes(
        behaviour: [
            """
            Install it with `apt-get install redis-server`. The name `valkey` runs Valkey, from `micromamba install -c \
            conda-forge valkey-server`.
            """,
            "A private server has a random password and takes no snapshots. `synced` sets `appendfsync always`.",
            """
            The bus of a Redis Cluster has no password. A local program can join a private cluster there, and learn \
            its password.
            """,
            """
            With Sentinel, a node is a server and its Sentinel. Replicas are asynchronous, so a write waits for no \
            majority.
            """,
            """
            With `--connect`, a load creates keys under its prefix. The scripts of `cas` and of locks stay in the \
            script cache.
            """,
            "Without Sentinel or a cluster, the load stays with the primary that it found, also after a failover.",
            "Give the addresses of all Sentinels. Otherwise each block waits 2.5 s for news of a failover.",
            """
            A restricted login on Sentinels needs `+sentinel|get-master-addr-by-name +sentinel|master \
            +sentinel|sentinels`. Without the option `primary`, it also needs `+sentinel|masters`.
            """,
            """
            If a server hides its free memory, coordbench allocates and frees the load's size as a test. A full cache \
            then evicts a few keys.
            """,
        ],
        verdict: [
            """
            The promise is that of one primary. A failover can lose acknowledged writes, as Redis documents, and that \
            is reported as a violation.
            """,
            """
            The verdict is at best `unknown` if a new primary couldn't be checked, or if most Sentinels are out of \
            reach at the end.
            """,
        ],
        leavesOut: [
            "The load uses only strings. It reads from no replica and sends no `WAIT`."
        ],
        limits: [
            """
            It needs Redis 5 or newer, and 7 for a private Redis Cluster. Only 6.2.6, 7.0.15, 8.8.0 and Valkey 9.1.0 \
            were run.
            """,
            "A value has at most 8 MiB.",
            """
            With `--connect`, a load is refused if it needs over half of the free memory, or over three quarters of \
            the free `maxclients`.
            """,
            """
            It is also refused if it appends under a `maxmemory`, or if `CONFIG GET` shows that its keyspace \
            notifications may flood a subscriber.
            """,
            "If the free memory can't be found out, a load may need at most 4 MiB.",
            """
            `--allow-harm` lifts these refusals, but never exceeds `maxclients`. Under `noeviction` half of the free \
            memory must still stay free, unless the server hides it.
            """,
            """
            The load stops when only a quarter of the memory that was free is left. With `--allow-harm`, it stops only \
            under a `maxmemory` with `noeviction`.
            """,
        ])

    static let redisServerLock = SystemNotes(
        behaviour: [
            """
            The servers are those of `redis`, and the client is that of `redis-lock`. Their notes on these parts \
            apply.
            """
        ],
        verdict: [
            "A failover can lose a lock, so that two users hold it. That is reported as a violation."
        ],
        leavesOut: [
            "The client doesn't wait until a replica has its lock."
        ])

    static let redisServerRedlock = SystemNotes(
        behaviour: [
            "The servers are those of `redis`, and the client is that of `redlock`. Their notes on these parts apply.",
            "With `--connect`, all servers must answer at the start.",
        ],
        leavesOut: [
            """
            A restarted server grants locks at once. Redlock advises a delay of one lease if the server may have lost \
            its keys.
            """
        ])
}
