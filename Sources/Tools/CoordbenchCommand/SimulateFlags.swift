import ArgumentParser
import ProtocolKit

/// Flags that configure a simulation.
struct SimulateFlags: ParsableArguments {
    @Argument(help: "The system, with options in brackets.")
    var system: String?

    @Option(help: "A seed, or a range of them: 1..1000. The default is 1..100.")
    var seeds: String?

    @Option(help: "The number of nodes. The default depends on the system.")
    var nodes: Int?

    @Option(help: "Operations that users start while faults are injected, 1 to 100000; usually 500.")
    var operations: Int?

    @Option(help: "How many clients, 1 to 64; usually 3.")
    var clients: Int?

    @Option(help: "Users per client, each with one operation in flight, 1 to 64; usually 2.")
    var users: Int?

    @Option(help: "The operation mix, such as get=50,put=50. The default depends on the service.")
    var workload: String?

    @Option(help: "How many keys, locks or accounts. The default depends on the system.")
    var keys: Int?

    @Option(
        help: """
            The faults to inject: all (each seed draws some; the default), none, a fixed list of kinds \
            (crash,partition,loss) or a script ('@1s kill 0; @2s restart 0').
            """)
    var fault: String?

    @Option(
        help: "How far apart nodes and clients are: lan, three-regions, five-regions, or a file with round trips.",
        completion: .file())
    var regionMatrix: String?

    @Option(
        help: "How long a message takes within a region: 'exponential 50us 300us 10ms', 'log-normal 300us 0.5 9ms'.")
    var delay: String?

    @Option(help: "What survives a crash: synced (the default), buffered (what was written), memory (nothing).")
    var durability: Durability?

    @Option(help: "A planted fault of the system or of the runtime, to verify that the checkers catch it.")
    var mutation: String?

    @Option(
        name: .customLong("with"),
        help: ArgumentHelp(
            "Another setting, such as 'timeout 60ms' or 'crash every 20ms for 5ms..60ms'. May be repeated.",
            valueName: "circumstance"))
    var circumstances: [String] = []

    // Flags of `run` that people try here.
    @Option(help: .private) var rtt: String?
    @Option(help: .private) var syncLatency: String?

    func validate() throws {
        guard rtt == nil else {
            throw ValidationError("simulate has no --rtt; use --region-matrix, or --delay for one way of a message.")
        }
        guard syncLatency == nil else {
            throw ValidationError("simulate has no --sync-latency; use --with 'sync 5ms..10ms'.")
        }
    }

    /// The names of the given flags that only runs under faults use.
    var givenForRuns: [String] {
        let values: [(String, Any?)] = [
            ("--seeds", seeds), ("--operations", operations), ("--clients", clients), ("--users", users),
            ("--workload", workload), ("--keys", keys), ("--fault", fault), ("--region-matrix", regionMatrix),
            ("--delay", delay), ("--durability", durability), ("--mutation", mutation), ("--with", circumstances.first),
        ]
        return values.filter { $0.1 != nil }.map(\.0)
    }
}
