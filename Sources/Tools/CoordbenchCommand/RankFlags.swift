import ArgumentParser
import Harness
import InputFiles
import RankJobs
import Ranks

/// The flags of a run under `mpirun` or `srun`.
struct RankFlags: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "The ranks that host the nodes, in turn, such as 2-4. By default the last ones, a node each.",
            valueName: "ranks"))
    var nodeRanks: String?

    @Option(
        help: ArgumentHelp(
            "The ranks that make the load, such as 0,1. By default all that host no node.", valueName: "ranks"))
    var loadRanks: String?

    @Option(
        help: ArgumentHelp(
            "The network for nodes and load, such as eth0 or 10.1.0.0/16, if the hosts have several.", valueName: "name"
        ))
    var interface: String?

    @Option(
        help: ArgumentHelp(
            "The folder on each host for the nodes' logs. (default: TMPDIR, or /var/tmp)", valueName: "folder"))
    var rankFolder: String?

    @Flag(help: "Start real systems without TLS or a password, so that anyone on the network can use them.")
    var openServers = false

    /// Sets the job's ranks up, if there is a job.
    func prepare() throws {
        guard let job = Launch.job else {
            let given = [
                ("--node-ranks", nodeRanks != nil), ("--load-ranks", loadRanks != nil),
                ("--interface", interface != nil),
                ("--rank-folder", rankFolder != nil), ("--open-servers", openServers),
            ]
            guard let (flag, _) = given.first(where: \.1) else { return }
            throw ScenarioError(
                "this is for a run on several ranks; start it with mpirun -n 5, for example", at: .commandLine(flag))
        }
        var options = RankOptions()
        options.nodeRanks = try nodeRanks.map {
            try RankOptions.ranks($0, flag: "--node-ranks", size: job.exchange.size)
        }
        options.loadRanks = try loadRanks.map {
            try RankOptions.ranks($0, flag: "--load-ranks", size: job.exchange.size)
        }
        (options.interface, options.folder, options.opensServers) = (interface, rankFolder, openServers)
        Terminal.warn(try job.prepare(options))
    }
}
