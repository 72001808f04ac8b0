import Analysis
import ArgumentParser
import Harness
import LoadGeneration
import ProtocolKit
import Records
import Reporting
import Torture

/// `coordbench torture`
struct TortureCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "torture",
        abstract: "Searches a system for bugs, with faults and loads that it draws itself.",
        discussion: """
            Each round starts a new cluster, and draws a load and faults that the system claims to tolerate. The \
            search ends at a wrong answer, a node that dies by itself, or service that doesn't come back. It then \
            reduces the faults, prints a command that repeats them, and keeps the evidence.

              coordbench torture mine.yaml
              coordbench torture --node ./raft.py
              coordbench torture etcd --time 30m
              coordbench torture raft zab --faults kill,partition --nodes 5

            Exit codes: 0 nothing was found; 4 a finding; 5 too little was tried, or a round stayed in doubt.
            """)

    enum Fixed: FlagHeading {
        static let title = "Fixed settings (without them, most are drawn)"
        static let settings: [TrialSetting] = [
            .nodes, .durability, .clients, .mix, .keyCount, .valueSize, .lease, .timeout,
        ]

        static func usual(_ setting: TrialSetting) -> String? {
            setting == .durability ? "synced, or an outside system's own" : nil
        }
    }

    /// The words of `--torments`.
    enum Torment: String, CaseIterable, ExpressibleByArgument {
        case kill, pause, partition
        case fullDisk = "full-disk"
        case damage, replace, garbage
        case slowReader = "slow-reader"

        var kinds: [FaultKind] { self == .kill ? [.kill, .powerOff] : [FaultKind(rawValue: rawValue) ?? .wipe] }
    }

    @Argument(
        help: "Systems or system files, with options in brackets. Without any, all of coordbench's own that keep data.",
        completion: .file(extensions: ["yaml"]))
    var systems: [String] = []

    @Option(
        help:
            "How long it searches: 30s, 10m, 1h. Finishing the last rounds, and repeating doubtful ones, takes longer.")
    var time = "3m"

    @Option(help: "The time for reducing the faults of a finding. Five repeats follow, unless it is 0s.")
    var shrink = "45s"

    @Option(
        help: ArgumentHelp(
            "These kinds of fault, whatever the system claims: \(FaultKind.allCases.map(\.rawValue).joined(separator: ", ")).",
            valueName: "kinds"))
    var faults: [String] = []

    @Option(
        parsing: .upToNextOption,
        help: "Only these of the faults that it claims to tolerate. Here kill includes power-off.")
    var torments: [Torment] = []

    @Option(help: "About how long faults are injected in a round.")
    var round = "8s"

    @Option(help: "The rounds at a time. By default, as many as the processors have room for.")
    var jobs: Int?

    @Option(help: "The seed of loads and faults. Runs still differ, because timing does.")
    var seed: UInt64 = 1

    @Option(name: [.short, .long], help: "The folder for rounds that have found something.", completion: .directory)
    var output = "results/torture"

    @Flag(help: "Print each round's outcome and command to standard error.")
    var details = false

    @OptionGroup(title: Fixed.title)
    var fixed: LoadFlags.Group<Fixed>

    @OptionGroup(title: "Maelstrom nodes")
    var maelstrom: MaelstromFlags

    @Option(help: .private)
    var connect: [String] = []

    @Flag(help: ArgumentHelp("A planted fault: say that writes are synced without syncing.", visibility: .private))
    var skipSync = false

    @Option(help: ArgumentHelp("A planted fault of one of coordbench's own algorithms.", visibility: .private))
    var mutation: String?

    @Flag(help: ArgumentHelp("Strike random nodes at random times, under the default load.", visibility: .private))
    var uniform = false

    mutating func validate() throws {
        systems += try maelstrom.takeSystems()
        guard connect.isEmpty else {
            throw ValidationError(
                "torture kills nodes and takes their data, so it never uses running servers; leave --connect out.")
        }
        guard (1...64).contains(jobs ?? 1) else { throw ValidationError("--jobs is a number from 1 to 64.") }
        guard faults.isEmpty || torments.isEmpty else {
            throw ValidationError("Give --faults or --torments, not both.")
        }
    }

    func run() throws {
        let interruption = Interruption()
        let watch = SignalWatch(interruption, says: "\nstopping; what was found is kept (Ctrl-C again to quit now)")
        let result = try Self.search(try options(), interruption)
        withExtendedLifetime(watch) {}
        try Terminal.write(result.text(in: Terminal.style), isStyled: true)
        if result.isInterrupted, result.outcome != .violated { throw EndedWith(status: .interrupted) }
        if result.outcome != .passed { throw EndedWith(status: ExitStatus(result.outcome)) }
    }

    /// Runs a search, and shows its progress.
    static func search(_ given: TortureOptions, _ interruption: Interruption) throws -> TortureResult {
        var options = given
        if Terminal.wantsQuickLook {
            options.nanoseconds = 0
            options.shrinkNanoseconds = 0
        }
        let search = try TortureRun(options)
        let activity = Activity()
        defer { activity.set(nil) }
        return try search.run(interruption) { activity.reword($0) }
    }

    private func options() throws -> TortureOptions {
        var options = TortureOptions(
            catalogue: .offered, systems: systems, nanoseconds: try duration(time, of: "--time"), folder: output,
            executable: Terminal.executable)
        options.roundNanoseconds = try duration(round, of: "--round")
        options.shrinkNanoseconds = try duration(shrink, of: "--shrink")
        options.seed = seed
        options.jobs = jobs
        options.isUniform = uniform
        if details { options.onRound = { Terminal.note($0) } }
        for (setting, values) in fixed.fields where !values.isEmpty { options.flags[setting] = values }
        if !torments.isEmpty { options.allowed = torments.flatMap(\.kinds) }
        if !faults.isEmpty { options.faults = try faults.flatMap { $0.split { ", ".contains($0) } }.map(kind) }
        if skipSync { options.plantedArguments = ["--skip-sync"] }
        guard let mutation else { return options }
        for variant in try systems.map(SystemCatalogue.offered.variant) {
            try SystemCatalogue.offered.cluster(named: variant.system).make(variant.options, mutation: mutation)
        }
        options.plantedArguments += ["--mutation", mutation]
        return options
    }

    private func duration(_ text: String, of flag: String) throws -> UInt64 {
        guard let nanoseconds = Quantity.duration(text), nanoseconds < .max / 4 else {
            throw ValidationError("Write \(flag) with a unit, such as 30s or 10m.")
        }
        return nanoseconds
    }

    private func kind(_ word: Substring) throws -> FaultKind {
        if let kind = FaultKind(rawValue: word.lowercased()) { return kind }
        throw ValidationError("No kind of fault '\(word)'. There are \(FaultKind.allCases.map(\.rawValue).listed()).")
    }
}
