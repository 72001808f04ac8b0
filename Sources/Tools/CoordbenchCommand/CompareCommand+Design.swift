import LoadGeneration
import Builds
import Harness
import InputFiles
import Records

/// The comparison requested on the command line.
struct PairedRequest {
    let subjects: [String]
    /// The builds of A and B, or nil if both are this program.
    let builds: (a: BuildSource, b: BuildSource)?
    let fields: [(field: TrialSetting, values: [String])]
    var passwords = ServerPasswords()
    let blocks: Int?
    let time: String?
    let isQuick: Bool
    /// Whether this is a dry run, which contacts no server.
    var isDryRun = false
    var allowsEviction = false

    /// The default limit of a comparison, unless a verdict needs more blocks.
    static let usualNanoseconds: UInt64 = 120_000_000_000
    /// The number of blocks in quick mode, which is too few for a verdict.
    static let quickBlocks = 2
    /// The default settings of a comparison.
    ///
    /// Many short trials detect more than a few long ones, as long as cluster start-up is cheap.
    static let usual: [(setting: TrialSetting, value: String)] = [(.duration, "700ms"), (.warmUp, "200ms")]

    /// Returns the design for this request, without building anything.
    ///
    /// - Throws: `ScenarioError`, `PairedDesignError`, or an error from querying a server.
    func design() throws -> PairedDesign {
        let (first, second) = (subjects.first ?? "", subjects.last ?? "")
        if let builds {
            let trials = try plan(of: subjects)
            return try PairedDesign(
                a: side("\(builds.a)"), trials, b: side("\(builds.b)"), trials, length: try length(),
                seed: trials.first?.seed ?? 1, comparesBuilds: trials.contains { $0.systemFile == nil })
        }
        if fields.contains(where: { $0.field == .connect && !$0.values.isEmpty }) { return try besideServer() }
        guard subjects.count == 2 else {
            throw ScenarioError(
                "nothing to compare '\(first)' with. Name a second system, a server with --connect, or two builds "
                    + "with --a and --b", at: .commandLine("systems"))
        }
        let usual = Self.usual + sharedLoad()
        let trials = try plan(of: [first], usual: usual)
        return try PairedDesign(
            a: side(first), trials, b: side(second), try plan(of: [second], usual: usual), length: try length(),
            seed: trials.first?.seed ?? 1)
    }

    /// Halves the usual window of our own systems under a plain closed loop, so that a clear case ends soon.
    func shorten(_ design: inout PairedDesign) {
        let isGiven = fields.contains { $0.field == .duration && !$0.values.isEmpty }
        let trials = design.cells.flatMap { [$0.a, $0.b] }
        guard !isQuick, !isGiven, trials.allSatisfy(isBrisk) else { return }
        for place in design.cells.indices {
            design.cells[place].a.windowNanoseconds /= 2
            design.cells[place].b.windowNanoseconds /= 2
        }
    }

    private func isBrisk(_ trial: PlannedTrial) -> Bool {
        let isOwn = trial.system.flatMap { try? SystemCatalogue.offered.cluster(named: $0.system) } != nil
        return isOwn && trial.isClosedLoop && trial.canRest && trial.paceOfSurroundings == .loopback
            && trial.shortestTurnNanoseconds <= TurnTaking.usualTurnNanoseconds
            && trial.windowNanoseconds == Quantity.duration(Self.usual[0].value)
    }

    /// A system file has a default load of its own. Beside another system it gets the load that a run would give both.
    private func sharedLoad() -> [(setting: TrialSetting, value: String)] {
        guard subjects.contains(where: RunRequest.isSystemFile),
            let both = try? RunRequest(arguments: subjects, flags: fields).plan(catalogue: .offered).trials,
            let load = both.first(where: { $0.systemFile != nil })?.workload, Set(both.map(\.variant)).count > 1,
            both[0].population == nil
        else { return [] }
        return [(.mix, "\(load.mix)"), (.keyCount, "\(load.keyCount)")]
    }

    private func side(_ label: String) -> PairedDesign.Side { .init(label: label, executable: Terminal.executable) }

    /// Designs a comparison of a coordbench system with a running server under the same load.
    ///
    /// By default, the system uses the server's durability.
    private func besideServer() throws -> PairedDesign {
        if let first = subjects.first, (try? SystemCatalogue.offered.entry(named: first))?.subject == .external {
            throw PairedDesignError.elsewhere
        }
        let places: Set<TrialSetting> = [.nodes, .isolation, .durability]
        let elsewhere: Set<TrialSetting> = [.connect, .keyPrefix]
        var request = try RunRequest(
            arguments: Array(subjects.dropFirst()), flags: fields.filter { !places.contains($0.field) })
        let servers =
            isDryRun
            ? KnownServers.none : try KnownServers(of: request.scenarios, passwords: passwords, catalogue: .offered)
        let address = request.scenarios.first?.matrices.first?.connect.first?.value ?? ""
        let durability =
            servers[address]?.durability.map { [(setting: TrialSetting.durability, value: $0.rawValue)] } ?? []
        let keyCount = sharedLoad().filter { $0.setting == .keyCount }
        let trials = try plan(
            of: Array(subjects.prefix(1)), fields.filter { !elsewhere.contains($0.field) },
            usual: Self.usual + durability + keyCount)
        let mix = trials.first.map { [(setting: TrialSetting.mix, value: "\($0.workload.mix)")] } ?? []
        let others = try plan(&request, usual: Self.usual + mix + keyCount, servers: servers)
        Terminal.warn(try servers.check(others, allowsEviction: allowsEviction))
        return try PairedDesign(
            a: side(subjects.first ?? ""), trials, b: side(servers[address]?.title ?? others.first?.variant ?? address),
            others,
            length: try length(), seed: trials.first?.seed ?? 1)
    }

    /// Builds both versions of a user's project, and stores their files in the design. They last as long as the result.
    func buildProject(_ design: inout PairedDesign, _ interruption: Interruption) throws -> ProjectVersions? {
        guard let builds, !design.comparesBuilds else { return nil }
        let versions = try ProjectVersions(base: builds.a, change: builds.b, in: ".", .offered, interruption)
        try versions.check(design.cells.map(\.b))
        try design.take(versions.change, of: versions, as: .b, interruption)
        try design.take(versions.base, of: versions, as: .a, interruption)
        return versions
    }

    /// Builds both sides and stores their executables in the design.
    ///
    /// - Throws: `BuildError`.
    func build(_ design: inout PairedDesign, in workshop: BuildWorkshop) throws(BuildError) {
        guard let builds, design.comparesBuilds else { return }
        let trials = design.cells.map(\.a)
        design.a = try Self.builtSide(builds.a, for: trials, in: workshop)
        design.b = try Self.builtSide(builds.b, for: trials, in: workshop)
    }

    /// Builds one side if necessary, and checks that it supports the system of every trial.
    static func builtSide(
        _ source: BuildSource, for trials: [PlannedTrial], in workshop: BuildWorkshop
    ) throws(BuildError) -> PairedDesign.Side {
        var program: BuiltProgram?
        for trial in trials {
            if let program {
                // Already built: only check that it supports this system too.
                try NodeInterface.check(
                    program.executable, title: program.title, system: trial.variant, nodes: trial.nodes)
            } else {
                program = try workshop.program(of: source, system: trial.variant, nodes: trial.nodes)
            }
        }
        guard let program else { throw .unreadable("\(source)") }
        return PairedDesign.Side(label: program.title, executable: program.executable)
    }

    private func plan(
        of subjects: [String], _ fields: [(field: TrialSetting, values: [String])]? = nil,
        usual: [(setting: TrialSetting, value: String)] = Self.usual
    ) throws(ScenarioError) -> [PlannedTrial] {
        var request = try RunRequest(arguments: subjects, flags: fields ?? self.fields)
        return try plan(&request, usual: usual)
    }

    private func plan(
        _ request: inout RunRequest, usual: [(setting: TrialSetting, value: String)], servers: KnownServers = .none
    ) throws(ScenarioError) -> [PlannedTrial] {
        if fields.contains(where: { $0.field == .repetitions && !$0.values.isEmpty }) {
            throw ScenarioError(
                "a comparison repeats its trials in blocks: use --blocks", at: .commandLine("--repetitions"))
        }
        for index in request.scenarios.indices { try request.scenarios[index].setUnlessGiven(usual) }
        let plan = try request.plan(catalogue: .offered, quick: isQuick ? QuickLimits() : nil, servers: servers)
        Terminal.warn(plan.notes)
        // Blocks take the place of a scenario file's repetitions.
        return plan.trials.filter { $0.repetition == 1 }
    }

    private func length() throws(ScenarioError) -> PairedDesign.Length {
        if let blocks { return .blocks(isQuick ? min(blocks, Self.quickBlocks) : blocks) }
        var nanoseconds = Self.usualNanoseconds
        if let time {
            guard let given = Quantity.duration(time), given >= 1_000_000_000 else {
                throw ScenarioError(
                    "'\(time)' is not a time of a second or more; for example 5m", at: .commandLine("--time"))
            }
            nanoseconds = given
        }
        return isQuick ? .blocks(Self.quickBlocks) : .time(nanoseconds: nanoseconds)
    }
}

/// A design in words, for `--dry-run`.
enum DesignText {
    static func of(_ design: PairedDesign) -> String {
        let rows = design.trials(ofBlock: 1, numberedFrom: 1).map { trial in
            [
                trial.pairing?.arm.rawValue ?? "", trial.pairing?.label ?? "", trial.line,
                Quantity.describe(nanoseconds: trial.warmUpNanoseconds),
                Quantity.describe(nanoseconds: trial.windowNanoseconds),
            ]
        }
        return TextTable(header: ["arm", "is", "trial of the first block", "warm-up", "window"], rows: rows).text
            + "\n\(design.isSequential ? "at most " : "")\(design.estimatedBlocks) blocks\(design.hasWarmUpBlock ? " and a warm-up block" : ""), "
            + "\(design.estimatedTrials) trials, about \(Quantity.describe(nanoseconds: design.estimatedNanoseconds))"
            + (Launch.job?.text(of: design.cells.flatMap { [$0.a, $0.b] }) ?? "")
    }
}
