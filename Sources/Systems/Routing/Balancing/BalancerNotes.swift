import ProtocolKit

extension SystemNotes {
    static let balancer = SystemNotes(
        behaviour: [
            """
            Each client is a balancer that knows nothing of the others. A server waits out each service time on a \
            timer.
            """,
            """
            By default one balancer offers 0.7 of the capacity in Poisson arrivals, at most 20,000 a second. \
            `--in-flight` or `--think` without a rate gives a closed loop.
            """,
            "`service=heavy-tailed` is a Pareto distribution with shape 1.5, cut at 1,000 times its least value.",
            "`--fault` can make a server bad: `slow server 0 x10`, `fail fast 0`, `leave 0` or `kill 0`.",
            """
            `hurt` is the share of requests that got no answer or that a slow server delayed, from the first such \
            request on.
            """,
            "`avoided after` is the time until the hurt requests stayed below half of one server's even share.",
            "A failed request counts as never served, so the latencies of such a trial are lower bounds.",
            "With `--connect`, give a `--rate` and every server's address, in the order of their numbers.",
        ],
        verdict: [
            """
            `correct` says that each answer was that of its own request. It says nothing about the balancer's choices.
            """
        ],
        leavesOut: [
            """
            Telling errors from answers: a server that fails fast looks idle and fast. `eject-after` stands for the \
            products' rules against that.
            """,
            """
            Retries of a request that may have run, and cancellation. A server goes on with requests that have timed \
            out.
            """,
        ],
        commands: [
            "WORK tag key number": "`OK`, or `DRAINING` if the server has left. The job's end comes as a notice.",
            "PROBE": "The number of jobs that wait or run, and the latency of recent jobs.",
        ])

    fileprivate static let prequal = SystemNotes(
        behaviour: [
            """
            A probe is kept for up to a second. So the policy does badly if each balancer has few requests, unless \
            `idle-ms` is set.
            """
        ],
        leavesOut: [
            "The paper's synchronous mode, in which a request waits for its own probes."
        ])
}

extension Prequal: NotedMember {
    static var ownNotes: SystemNotes { .prequal }
}
