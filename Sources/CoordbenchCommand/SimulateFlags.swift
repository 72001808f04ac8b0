import ArgumentParser
import ProtocolKit

/// Flags that configure a simulation.
struct SimulateFlags: ParsableArguments {
    @Argument(help: "The system, with options in brackets.")
    var system: String?

    @Option(help: "A seed, or a range of them: 1..1000.")
    var seeds = "1..100"

    @Option(help: "The number of nodes. The default depends on the system.")
    var nodes: Int?

    @Option(help: "Operations that users start while faults are injected, 1 to 100000.")
    var operations = 500

    @Option(help: "How many clients, 1 to 64.")
    var clients = 3

    @Option(help: "Users per client, each with one operation in flight, 1 to 64.")
    var users = 2

    @Option(help: "The operation mix, such as get=50,put=50. The default depends on the service.")
    var workload: String?

    @Option(help: "How many keys, locks or accounts.")
    var keys = 4

    @Option(
        help: """
            The faults to inject: all (each seed draws some), none, a fixed list of kinds (crash,partition,loss) or \
            a script ('@1s kill 0; @2s restart 0').
            """)
    var fault = "all"

    @Option(
        help: "How far apart nodes and clients are: lan, three-regions, five-regions, or a file with round trips.",
        completion: .file())
    var regionMatrix: String?

    @Option(
        help: "How long a message takes within a region: 'exponential 50us 300us 10ms', 'log-normal 300us 0.5 9ms'.")
    var delay: String?

    @Option(help: "What survives a crash: synced (what was synced), buffered (what was written), memory (nothing).")
    var durability = Durability.synced

    @Option(help: "A planted fault of the system or of the runtime, to verify that the checkers catch it.")
    var mutation: String?
}
