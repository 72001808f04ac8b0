import Foundation
import Records
import Testing
import Tier

@Suite("The command line", .slow, .takingTurns)
struct UsageTests {
    @Test("a command line without arguments prints the help")
    func help() async throws {
        let result = try await Command.run([])
        #expect(result.status == 0)
        #expect(result.output == Snapshots.help, "\(result.output)")
    }

    @Test(
        "the command line explains every command, with an example",
        arguments: [
            "list", "run", "report", "floor", "serve", "node", "simulate", "check", "compare", "gate", "baseline",
            "history", "calibrate", "torture", "place", "doctor", "limit", "tune", "checkpoints", "files", "clean",
            "init",
        ])
    func commandHelp(name: String) async throws {
        let result = try await Command.run(["help", name])
        #expect(result.status == 0)
        #expect(result.output.contains("coordbench \(name)"), "\(result.output)")
        #expect(result.output.contains("USAGE: coordbench \(name)"))
        #expect(result.errors.isEmpty)
    }

    private struct Declaration: Decodable {
        struct Argument: Decodable { let names: [[String: String]]? }

        let commandName: String
        let arguments: [Argument]?
        let subcommands: [Declaration]?

        var withSubcommands: [Declaration] { [self] + (subcommands ?? []).flatMap(\.withSubcommands) }
    }

    // The argument parser checks this itself only in a plain debug build; see Tests/frontend.
    @Test("no command has two flags of one name")
    func uniqueFlags() async throws {
        struct Dump: Decodable { let command: Declaration }
        let text = try await Command.run(["--experimental-dump-help"]).output
        let commands = try JSONDecoder().decode(Dump.self, from: Data(text.utf8)).command.withSubcommands
        #expect(commands.count > 20)
        for command in commands {
            let names = (command.arguments ?? []).flatMap { $0.names ?? [] }
            let repeated = Dictionary(grouping: names) { $0 }.filter { $0.value.count > 1 }
            #expect(repeated.isEmpty, "\(command.commandName)")
        }
    }

    @Test("the command line has a flag for every scenario setting, and shows its default")
    func flagsAndFields() async throws {
        let help = try await Command.run(["run", "--help"]).output
        let words = help.split(whereSeparator: \.isWhitespace).joined(separator: " ")
        for setting in TrialSetting.all where !([.systems, .judge] + TrialSetting.ofFiles).contains(setting) {
            let alias = setting == .clients ? ", --concurrency" : ""
            #expect(words.contains("--\(setting.flag)\(alias) <"), "\(setting)")
            if let usual = setting.usual { #expect(words.contains("(default: \(usual))"), "\(setting)") }
        }
        #expect(words.contains("--no-judge "))
    }

    @Test("the command line has a manual page that 'man' can show, with every command and flag")
    func manual() async throws {
        let text = try await Command.run(["--generate-manual"]).output
        let macros = [".TH", ".SH", ".SS", ".TP", ".PP", ".nf", ".fi", ".B", ".I"]
        for line in text.split(separator: "\n") where line.first == "." || line.first == "'" {
            #expect(macros.contains(String(line.prefix { $0 != " " })), "\(line)")
        }
        for word in [
            ".SS coordbench run", ".SS coordbench doctor", ".SS coordbench baseline update", "\\-\\-in\\-flight",
            "\\-\\-metrics\\-port",
        ] {
            #expect(text.contains(word), "\(word)")
        }
    }

    @Test("the command line lists all faults, and which of them real nodes can suffer")
    func faults() async throws {
        let result = try await Command.run(["list", "faults"])
        #expect(result.status == 0, "\(result.testDescription)")
        let parts = result.output.components(separatedBy: "They take these in the simulator")
        #expect(parts.count == 2 && parts[0].contains("kill 0 at votes-in") && parts[1].contains("bit flip 0"))
        #expect(try await Command.run(["list", "keydb"]).output.hasPrefix("resp: "))
    }

    @Test(
        "a command line that is wrong ends with 64 and says what was probably meant",
        arguments: [
            (["lisst"], "no command 'lisst'; did you mean 'list' or 'limit'?"),
            (["list", "rafft"], "no system 'rafft'; did you mean 'raft'?"),
            (["run", "tikv"], "tikv replicates by Raft, which is here as 'raft'"),
            (["run", "resp"], "resp runs elsewhere: say where with connect: host:port, or --connect"),
            (["run", "mcs", "--durability", "synced"], "durability has no effect on mcs; leave it out"),
            (
                ["run", "--resume", "results", "raft"],
                "--resume takes systems, load and folder from the interrupted run"
            ),
            (["run", "raft", "--live", "loud"], "'line', 'lines', 'json' or 'off'"),
            (["run", "rafft", "--dry-run"], "no system 'rafft'; did you mean 'raft'?"),
            (["run", "raft", "--cleints", "4"], "Did you mean '--clients'?"),
            (["run", "raft", "--clients", "many", "--dry-run"], "--clients: clients can't be 'many'"),
            (["run", "raft", "--duration", "10", "--dry-run"], "--duration: duration can't be '10'"),
            (["run", "raft", "--duration", "10parsecs", "--dry-run"], "a number with a unit (ns, us, ms, s, m, h)"),
            (["run", "raft", "--rate", "5 per s", "--dry-run"], "--rate: rate can't be '5 per s'"),
            (["run", "raft", "--rate", "-5", "--dry-run"], "--rate: rate can't be '-5'"),
            (["run", "raft", "--duration", "-1s", "--dry-run"], "--duration: duration can't be '-1s'"),
            (["simulate", "raft", "--seeds", "-5"], "--seeds: seeds can't be '-5'"),
            (["run", "raft[bach=1]", "--dry-run"], "raft has no option 'bach'"),
            (["run", "raft[batch=0]", "--dry-run"], "option batch can't be '0'"),
            (["run", "raft", "--mix", "fetch", "--dry-run"], "no operation 'fetch' here"),
            (["run", "raft", "--nodes", "0", "--dry-run"], "--nodes: nodes can't be '0'"),
            (["run", "raft", "--durability", "sinced", "--dry-run"], "did you mean 'synced'?"),
            (["run", "raft", "--fail-if", "p98 > 5ms"], "no metric 'p98'"),
            (["run", "raft", "--fail-if", "p99 > 5"], "needs a unit"),
            (["run", "raft", "--find-max", "p98 < 5ms", "--dry-run"], "--find-max: no metric 'p98'"),
            (
                ["run", "raft", "--find-max", "p99 < 5ms", "--arrival", "closed", "--dry-run"],
                "a closed loop has no rate"
            ),
            (["run", "raft", "--arrival", "trace:nowhere.txt", "--dry-run"], "--arrival: can't read nowhere.txt"),
            (["run", "raft", "--think", "normal:1ms", "--dry-run"], "exponential:1ms"),
            (["run", "raft", "nowhere.yaml"], "name one or the other"),
            (["run", "nowhere.yaml"], "nowhere.yaml:1:1: can't be opened"),
            (["run"], "Name a system or a scenario;"),
            (["run", "raft", "--dry-run", "--format", "csv"], "as text or json, not as csv"),
            (["run", "raft"], "This is a debug build"),
            (["list", "--family", "lock"], "is invalid for '--family"),
            (["serve", "raft", "--nodes", "1000"], "raft can't run on 1000 nodes"),
            (["node", "--system", "raft", "--id", "3", "--nodes", "2"], "--id 3 is out of range for 2"),
            (["simulate", "raft", "--seeds", "5..1"], "--seeds: seeds can't be '5..1'"),
            (["simulate", "raft", "--mutation", "none-such"], "no planted fault 'none-such'"),
            (["simulate", "mcs"], "mcs has no nodes to start"),
        ])
    func wrong(arguments: [String], message: String) async throws {
        let result = try await Command.run(arguments)
        result.expect(status: 64, error: message)
        #expect(result.output.isEmpty, "\(result.testDescription)")
    }

    @Test("the command line writes completions for the usual shells", arguments: ["bash", "zsh", "fish"])
    func completions(shell: String) async throws {
        let result = try await Command.run(["--generate-completion-script", shell])
        #expect(result.status == 0)
        #expect(result.output.contains("in-flight"))
    }
}

enum Snapshots {
    /// The output of `coordbench` without arguments.
    static let help = """
        OVERVIEW: Measures coordination algorithms, and checks their correctness in the
        same run.

        Consensus, locks, placement on hash rings and atomic commit, over real sockets
        and real logs, on this machine or on several under MPI. Start with:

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

        Exit codes: 0 done and correct; 3 a --fail-if condition holds, a comparison
        regressed or a gate failed; 4 a checker found a violation; 5 unknown or not
        valid; 64 invalid usage, scenario or gate file; 65 damaged data; 69 a required
        resource is unavailable; 70 a bug in coordbench; 73 can't create a file; 74
        can't write; 130 interrupted, with partial results saved.

        USAGE: coordbench <subcommand>

        OPTIONS:
          --version               Show the version.
          -h, --help              Show help information.

        SUBCOMMANDS:
          list                    Shows what can be measured.
          run                     Runs trials, judges them and writes a report.
          compare                 Compares two systems, two builds or two runs, with
                                  confidence intervals.
          gate                    Runs the checks in a gate file to decide whether a
                                  change may be merged.
          baseline                Manages the baseline that later results are compared
                                  with.
          history                 Shows a metric over runs, and where it changed.
          report                  Regenerates the report of a results folder from its
                                  records.
          floor                   Measures this machine's lower bounds: loopback round
                                  trip, disk sync, timer, thread switch.
          serve                   Runs a cluster for interactive use, until Ctrl-C.
          node                    Runs one node of a cluster as a process of its own.
          simulate                Runs a system in virtual time under faults, one run
                                  per seed, and checks every step.
          torture                 Searches a system for bugs, with faults and loads
                                  that it draws itself.
          check                   Checks a recorded history against a consistency model.
          place                   Shows which node has each key, by any placement
                                  algorithm.
          calibrate               Measures how often a paired gate is wrong on this
                                  machine.
          doctor                  Checks the health of a running cluster, or of this
                                  machine.
          limit                   Finds how far a setting can go before a condition
                                  holds.
          tune                    Recommends an election timeout for a network and a
                                  disk.
          checkpoints             Measures what snapshots and restarts cost, over the
                                  snapshot interval.
          files                   Puts, gets and lists files on a served file-system.
          clean                   Finds and removes what killed runs left on servers.
          explain                 Shows in a short simulation why an algorithm is
                                  needed.
          init                    Writes a system file, a small server and a gate to
                                  begin with.

          See 'coordbench help <subcommand>' for detailed help.

        """
}
