import ArgumentParser
import Harness
import LoadGeneration
import ProtocolKit
import Records
import Simulation

/// `coordbench simulate`
struct SimulateCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "simulate",
        abstract: "Runs a system in virtual time under faults, one run per seed, and checks every step.",
        discussion: """
            Runs the same code that is measured on sockets, but simulates the network, disks and clocks from the seed, \
            so a failure replays exactly. The invariants are checked after every step and the history by the same \
            checkers as a measurement. Once the faults are healed, for all nodes or for a quorum, every request must \
            be answered and the replicas must converge. Each seed draws its own kinds of fault, network, disks and \
            clocks.

              coordbench simulate raft --seeds 1..1000
              coordbench simulate 'raft[reads=lease]' --nodes 5 --region-matrix five-regions
              coordbench simulate raft --fault crash,torn-write,bit-flip --workload put=90,get=10 --keys 2
              coordbench simulate raft --seeds 7 --fault '@100ms kill 0; @2s restart 0' --trace
              coordbench simulate raft --mutation NAME --seeds 1..50
              coordbench simulate 'pbft[twins=2]' --nodes 6 --output fork.html
              coordbench simulate --audit

            A failure is shrunk to the fewest faults and operations that still break the same property, and comes with \
            the command that replays it. A planted fault (--mutation; 'coordbench list raft' names them) shows that \
            the checkers notice: it is caught when the exit code is 4. A system and each planted fault may declare \
            circumstances, such as more keys or frequent crashes. They are printed, and flags override them.

            --with adds or changes a circumstance:

              options reads=lease     options of the system
              nodes 5, clients 8, users 1, operations 1000, keys 2, workload get=9,put=1
                                      as the flags of these names
              hold 20ms, lease 100ms  how long a lock is held, and its lease
              timeout 60ms            the timeout of an operation
              think 8ms               a user's mean pause between operations
              sync 1ms..40ms          how long a sync takes
              unsynced lost           a crash loses all unsynced data, not a random part
              messages constant 3ms   as --delay
              seeds alike             seeds don't vary network, disks, clocks or options
              loss 0.1, duplicate 0.1, reorder 0.1
                                      the share of messages between nodes, up to 0.9
              crash every 20ms for 5ms..60ms
                                      a kind of fault, its mean interval and its length;
                                      seeds then draw no other kinds
              faults all              all kinds except clock jumps, in every run
              faults none             no faults except loss, duplicate and reorder
              script @1s kill 0; @2s restart 0
                                      a script in place of the kinds

            The kinds of --fault are crash, blackout (all nodes crash), pause, partition, one-way, delay, clog, \
            slow-disk, disconnect, clock-jump, torn-write, sync-error, disk-full, bit-flip, misdirected-write, wipe, \
            loss, duplicate and reorder. Some systems also have crash-point, client-crash, client-pause, \
            client-clock-jump and membership. Random faults stay within the system's fault model. A script's faults \
            are injected even outside it; 'coordbench list faults' names them.

            For latency, throughput and outages in virtual time, use 'coordbench run SYSTEM --runtime simulator'.

            --audit counts, in runs without faults on 3, 5 and 7 nodes or on --nodes, what one operation of each kind \
            costs in message delays, messages, sync delays and syncs, and compares it with the papers. It covers \
            the named system, or all systems if none is named. The exit code is 4 if any operation differs.
            """)

    @OptionGroup var flags: SimulateFlags

    @Flag(help: "Run only the first seed and print the last 4 MiB of its trace.")
    var trace = false

    @Flag(help: "Continue with the remaining seeds after a violation.")
    var keepGoing = false

    @Flag(help: "Show the first failure without shrinking it.")
    var noShrink = false

    @Flag(help: "Count what single operations cost instead, and compare it with the papers.")
    var audit = false

    @Option(
        name: [.short, .long],
        help: ArgumentHelp(
            "Write a page with the space-time diagram of the first failure after shrinking, or else of the first seed.",
            valueName: "file"), completion: .file(extensions: ["html"]))
    var output: String?

    @Option(help: "The output format: text or json.")
    var format = ListFormat.text

    func validate() throws {
        let switches = [("--keep-going", keepGoing), ("--no-shrink", noShrink), ("--output", output != nil)].filter(\.1)
            .map(\.0)
        if audit, let flag = (flags.givenForRuns + switches + (trace ? ["--trace"] : [])).first {
            throw ValidationError("\(flag) has no effect with --audit, which takes a system, --nodes and --format.")
        }
        if trace, let flag = (switches + (format == .json ? ["--format json"] : [])).first {
            throw ValidationError("\(flag) has no effect with --trace, which prints one run as text.")
        }
        guard flags.system == nil, !audit else { return }
        throw ValidationError("Name a system; 'coordbench list' shows them, 'coordbench simulate raft' runs one.")
    }

    func run() throws {
        if audit { return try printAudit() }
        let variant = try SystemCatalogue.offered.variant(flags.system ?? "")
        let entry = try SystemCatalogue.offered.cluster(named: variant.system)
        let request = try SimulateRequest(flags, variant, entry)
        let (system, options) = (request.setting.system, request.setting.options)
        for note in request.notes(try Simulation(system, options: options).world) { Terminal.remark(note) }
        if trace { return try printTrace(system, options) }
        if let output { try SimulatePage.checkPlace(output) }

        let interruption = Interruption()
        let watch = SignalWatch(interruption, says: "\nstopping; partial results follow (Ctrl-C again to quit now)")
        let progress = SimulateProgress(isShown: Terminal.showsProgress, seeds: request.seeds)
        let summary = try SimulationCampaign.run(
            system, seeds: request.seeds, options: options, stopsAtFailure: !keepGoing,
            isCancelled: { interruption.isRequested }, progress: { progress.show($0) })
        progress.clear()
        var shrunk: ShrunkFailure?
        if !noShrink, let failure = summary.failures.first {
            let activity = Activity()
            activity.set("shrinking the failure of seed \(failure.seed)")
            defer { activity.set(nil) }
            var failing = options
            failing.seed = failure.seed
            shrunk = try FailureShrinker.shrink(
                system, options: failing, failure: failure, isCancelled: { interruption.isRequested })
        }
        for warning in request.missedFaults(in: summary) { Terminal.remark(warning) }
        withExtendedLifetime(watch) {}
        let report = SimulateReport(
            request: request, summary: summary, shrunk: shrunk, isInterrupted: interruption.isRequested)
        try Terminal.write(format == .json ? JSONText.of(report.record) : report.text)
        if let output, !interruption.isRequested { try SimulatePage(report).write(to: output) }
        if report.status != .done { throw EndedWith(status: report.status) }
    }

    private func printAudit() throws {
        let catalogue = SystemCatalogue.offered
        let clusters = catalogue.entries.filter { $0.cluster != nil }.map(\.descriptor.name)
        var audits: [CostAuditRecord] = []
        var objection: (any Error)?
        for name in flags.system.map({ [$0] }) ?? clusters {
            let variant = try Variant(parsing: name)
            if let nodes = flags.nodes {
                let entry = try catalogue.cluster(named: variant.system)
                do {
                    try entry.descriptor.check(nodes: nodes)
                    try entry.make(variant.options).check(nodes: nodes)
                } catch {
                    if flags.system == nil { Terminal.note("left out: \(error)") }
                    objection = error
                    continue
                }
            }
            audits += try catalogue.audit(variant, nodes: flags.nodes.map { [$0] } ?? [])
        }
        if audits.isEmpty, let objection { throw objection }
        switch format {
        case .json: try Terminal.write(JSONText.of(audits))
        case .text: try Terminal.write("\(AuditTable.text(of: audits))\n\(AuditTable.sentence(of: audits))")
        }
        if audits.contains(where: { !$0.isEqual }) { throw EndedWith(status: .violated) }
    }

    private func printTrace(_ system: SimulatedSystem, _ plain: SimulationOptions) throws {
        var options = plain
        options.traceLimit = 4 << 20
        let result = try Simulation(system, options: options).run()
        try Terminal.write("\(result.trace)\nseed \(result.seed): \(result.outcome)")
        let status = ExitStatus(result.outcome)
        if status != .done { throw EndedWith(status: status) }
    }
}

extension ExitStatus {
    /// The status of a simulated run.
    init(_ outcome: SimulationOutcome) {
        switch outcome {
        case .passed: self = .done
        case .violated: self = .violated
        case .unknown: self = .inconclusive
        }
    }
}
