import Health
import ArgumentParser
import Glibc
import Harness
import InputFiles
import Measurement
import Records
import Synchronization
import UserText

/// The command and its subcommands.
struct Coordbench: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "coordbench",
        abstract: "Measures coordination algorithms, and checks their correctness in the same run.",
        discussion: """
            Consensus, locks, placement on hash rings and atomic commit, over real sockets and real logs, on this \
            machine or on several under MPI. Start with:

              coordbench list                            list the systems
              coordbench run default                     measure a few of each family
              coordbench run raft --duration 2s          measure one system
              coordbench run raft unreplicated --durability memory,synced
              coordbench init http                       begin with a system of your own
              coordbench explain lost-write              see why an algorithm is needed
              coordbench serve raft --client-port 7000   run a cluster for redis-cli
              coordbench check history.edn --model kv    check a history of any store
              coordbench compare 'raft[batch=1]' raft    compare two variants
              coordbench doctor --connect etcd://a:2379  check a cluster's health
              coordbench gate gate.yaml                  check a change for regressions

            Results go to standard output, everything else to standard error.

            Exit codes: 0 done and correct; 3 a --fail-if condition holds, a comparison regressed or a gate failed; 4 \
            a checker found a violation; 5 unknown or not valid; 64 invalid usage, scenario or gate file; 65 damaged \
            data; 69 a required resource is unavailable; 70 a bug in coordbench; 73 can't create a file; 74 can't \
            write; 130 interrupted, with partial results saved.
            """,
        version: Distribution.current.version,
        subcommands: [
            ListCommand.self, RunCommand.self, CompareCommand.self, GateCommand.self, BaselineCommand.self,
            HistoryCommand.self, ReportCommand.self, FloorCommand.self, ServeCommand.self, NodeCommand.self,
            SimulateCommand.self, TortureCommand.self, CheckCommand.self, PlaceCommand.self, CalibrateCommand.self,
            DoctorCommand.self, LimitCommand.self, TuneCommand.self, CheckpointsCommand.self, FilesCommand.self,
            CleanCommand.self, ExplainCommand.self, InitCommand.self,
        ])
}

/// The systems that this program offers.
private let offered = Mutex(SystemCatalogue())

extension SystemCatalogue {
    /// The systems that this program offers.
    static var offered: SystemCatalogue { CoordbenchCommand.offered.withLock { $0 } }

    /// Lets the offered systems run on the ranks of a job.
    static func offer(on job: any Job) { CoordbenchCommand.offered.withLock { $0.job = job } }
}

/// Runs the command line with these systems on the main thread, and ends the process with the documented code. A
/// program that calls nothing else has all of coordbench's commands for its own systems.
///
/// The main thread isn't part of a thread pool, so a command may block it. Unlike top-level code, this function isn't
/// isolated to the main actor.
public nonisolated func runCoordbench(_ systems: SystemCatalogue) -> Never {
    guard systems.flaws.isEmpty else {
        Terminal.note("Error: a system's description contradicts itself:\n  " + systems.flaws.joined(separator: "\n  "))
        exit(ExitStatus.software.rawValue)
    }
    offered.withLock { $0 = systems }
    systems.files?.onBuild { Terminal.note($0) }
    // If a standard descriptor were closed, the next file or socket would get its number and be used in its place.
    for descriptor in STDIN_FILENO...STDERR_FILENO where fcntl(descriptor, F_GETFD) < 0 {
        _ = open("/dev/null", O_RDWR)
    }
    // Report a closed pipe as a write error instead of dying silently.
    signal(SIGPIPE, SIG_IGN)
    // Do the same for a file that exceeds the size limit.
    signal(SIGXFSZ, SIG_IGN)
    OpenFiles.raiseLimit()
    // Child nodes have few threads, so use two arenas and return freed pages early. This saves a quarter of the memory
    // at the same throughput. A value set by the user takes precedence.
    setenv("MALLOC_CONF", "narenas:2,dirty_decay_ms:500", 0)
    do {
        if CommandLine.arguments.dropFirst() == [ManualPage.flag] {
            try Terminal.write(ManualPage.text())
            exit(ExitStatus.done.rawValue)
        }
        try Launch.takePart(in: CommandLine.arguments.dropFirst().first)
        try refuseStrayLogin(in: Array(CommandLine.arguments.dropFirst()))
        try refuseUnknownCommand(CommandLine.arguments.dropFirst().first)
        var command = try parse(joiningNegativeNumbers(in: Array(CommandLine.arguments.dropFirst())))
        try command.run()
        exit(ExitStatus.done.rawValue)
    } catch let ended as EndedWith {
        exit(Launch.status(for: ended.status).rawValue)
    } catch {
        exitIfMonitored(after: error)
        guard let status = ExitStatus(for: error) else { exitAsParser(error) }
        // An error of usage quotes input that couldn't be read, whose passwords are known only by their form.
        Terminal.note("Error: \(status == .usage ? Credentials.hidden(in: "\(error)") : "\(error)")")
        exit(Launch.status(for: status).rawValue)
    }
}

/// A run starts many nodes, so their arguments are read without the tree of all commands. Help and errors need that.
private nonisolated func parse(_ arguments: [String]) throws -> any ParsableCommand {
    if arguments.first == NodeCommand.configuration.commandName,
        let node = try? NodeCommand.parse(Array(arguments.dropFirst()))
    {
        return node
    }
    return try Coordbench.parseAsRoot(arguments)
}

/// Rewrites `--rate -5` as `--rate=-5`.
///
/// Otherwise the argument parser mistakes the number for a flag and reports a missing value instead of the valid range.
nonisolated func joiningNegativeNumbers(in arguments: [String]) -> [String] {
    var joined: [String] = []
    for (place, argument) in arguments.enumerated() {
        let isNumber = argument.hasPrefix("-") && argument.dropFirst().first.map { $0.isNumber || $0 == "." } == true
        if isNumber, let flag = joined.last, flag.hasPrefix("--"), flag.count > 2, !flag.contains("="),
            !arguments[..<place].contains("--")
        {
            joined[joined.count - 1] = "\(flag)=\(argument)"
        } else {
            joined.append(argument)
        }
    }
    return joined
}

/// Rejects an address with a login anywhere but after `--connect`, before any message can quote it.
nonisolated func refuseStrayLogin(in arguments: [String]) throws(ScenarioError) {
    for (place, word) in arguments.enumerated() where Credentials.areIn(address: word) {
        // A drill's command may name another login, as in `ssh://ann@host`.
        if (try? TimedFault(parsing: word.replacing("--fault=", with: "")))?.command != nil { continue }
        let follows = place > 0 && arguments[place - 1] == "--connect"
        let takesAddresses = ["run", "compare", "limit", "clean", "doctor", "tune"].contains(arguments[0])
        guard (follows || word.hasPrefix("--connect=")) && takesAddresses else {
            throw ScenarioError(
                "this is an address with a login, so it isn't shown; only --connect of run, compare, limit, "
                    + "tune, doctor and clean takes one",
                at: .commandLine("argument \(place + 1)"))
        }
    }
}

/// Rejects an unknown command with a suggestion, which the argument parser only makes for options.
private nonisolated func refuseUnknownCommand(_ word: String?) throws(CommandNameError) {
    let names = Coordbench.configuration.subcommands.map { $0.configuration.commandName ?? "" } + ["help"]
    guard let word, !word.hasPrefix("-"), !names.contains(word) else { return }
    throw CommandNameError(word: word, names: names)
}

/// There is no such subcommand.
struct CommandNameError: Error, CustomStringConvertible {
    let word: String
    let names: [String]
    var description: String {
        "no command '\(word)'\(NearestName.question(for: word, among: names)) There are: "
            + names.joined(separator: ", ")
    }
}

/// A monitor that runs `doctor` takes no other exit codes than its own, and reads only standard output.
private nonisolated func exitIfMonitored(after error: any Error) {
    guard Coordbench.exitCode(for: error) != .success, let format = HealthFormat(in: CommandLine.arguments.dropFirst()),
        let text = format.text(ofError: Credentials.hidden(in: Coordbench.message(for: error)))
    else { return }
    try? Terminal.write(text)
    exit(ExitStatus(HealthFinding.Level.unknown).rawValue)
}

/// Lets the argument parser print help, the version or a usage error, and reports any other error as a bug.
private nonisolated func exitAsParser(_ error: any Error) -> Never {
    let code = Coordbench.exitCode(for: error).rawValue
    if code == ExitStatus.done.rawValue { Coordbench.exit(withError: error) }
    if code == ExitStatus.usage.rawValue {
        Terminal.note(Credentials.hidden(in: Coordbench.fullMessage(for: error)))
        exit(code)
    }
    Terminal.note("Error: \(error)\nThis is a bug in coordbench; please report it with the command.")
    exit(ExitStatus.software.rawValue)
}

/// Exits with a non-zero status after the command has printed its own messages.
struct EndedWith: Error {
    let status: ExitStatus
}
