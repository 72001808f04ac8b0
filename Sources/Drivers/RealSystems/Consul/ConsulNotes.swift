import ProtocolKit

extension SystemNotes {
    static let consul = SystemNotes(
        behaviour: [
            "Install it with `micromamba install -c conda-forge consul`.",
            "A private cluster allows more connections if the load needs them. Its autopilot removes no dead member.",
            """
            Any local user can change a private cluster's keys and sessions, and so falsify a verdict. `mutual-tls=on` \
            prevents that, and costs throughput.
            """,
            "`cas` is a read, and then a write with the index that was read.",
            "With `--connect`, a load creates keys that begin with `coordbench-`, unless you set `--key-prefix`.",
            "The load's writes make blocking queries return early, if they are on all keys or on a missing key.",
        ],
        verdict: [
            "With `reads=default` or `reads=stale`, the verdict only checks that each value was written."
        ],
        leavesOut: [
            "A private cluster has only server agents. The load uses no catalogue, health checks or transactions."
        ],
        limits: [
            "It needs Consul 1.7 or newer. Only 1.7.3 and 1.8.7 were run.",
            "A value has at most 512 KiB. The only durability is `synced`.",
            "With `--connect`, a load that may store over 256 MiB is refused. `--allow-harm` runs it.",
            "The same holds if it needs over three quarters of this host's free connections.",
            "Only a token that may read the agent sees `http_max_conns_per_client`. Otherwise 200 is assumed.",
        ])

    static let consulLock = SystemNotes(
        behaviour: [
            "The servers are those of `consul`, whose notes apply.",
            """
            Each user has a session, which lasts a third longer than `--lease`, and at least 10 s. Consul ends it only \
            after twice that time.
            """,
            """
            The session is kept alive while the user waits, but not while it holds. A `--hold` beyond the session acts \
            as a paused holder.
            """,
            "During a lock delay, a client tries again after 20 ms. The Go client waits 5 s.",
        ],
        leavesOut: [
            "After a failed operation, the client ends its session and opens another. Client libraries keep theirs.",
            "Sessions have no health checks.",
        ])
}
