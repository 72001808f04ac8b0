import ProtocolKit
import Systems
import Testing
import Tier

@testable import Deployments
@testable import Harness
@testable import InputFiles
@testable import LoadGeneration
@testable import RESPServers
@testable import Records

@Suite("A plan", .takingTurns)
struct PlanTests {
    @Test("compared systems are adjacent, in reverse order in every second repetition")
    func order() throws {
        let plan = try ScenarioFixtures.plan(
            """
            trials:
              - {systems: [raft, unreplicated], clients: [1, 16], repetitions: 2}
              - {systems: mcs, clients: 4}
            """)
        let order = plan.trials.map { "\($0.variant) \($0.clients) r\($0.repetition)" }
        #expect(
            order == [
                "raft 1 r1", "unreplicated 1 r1", "raft 16 r1", "unreplicated 16 r1", "mcs 4 r1",
                "unreplicated 1 r2", "raft 1 r2", "unreplicated 16 r2", "raft 16 r2",
            ])
        #expect(plan.trials.map(\.number) == Array(1...9))
    }

    @Test("a plan is the product of the lists, the last setting varying fastest")
    func product() throws {
        let plan = try ScenarioFixtures.plan(
            "trials: [{systems: raft, nodes: [1, 3], durability: [memory, synced], clients: [1, 2], in-flight: [1, 4]}]"
        )
        #expect(plan.trials.count == 16)
        #expect(
            plan.trials.prefix(5).map { "\($0.nodes)\($0.durability) \($0.clients)x\($0.inFlight)" }
                == ["1memory 1x1", "1memory 1x4", "1memory 2x1", "1memory 2x4", "1synced 1x1"])
    }

    @Test("each repetition has its own seed, shared by the compared systems")
    func seeds() throws {
        let plan = try ScenarioFixtures.plan("trials: [{systems: [raft, unreplicated], repetitions: 2, seed: 7}]")
        #expect(plan.trials.map(\.seed) == [7, 7, 8, 8])
        #expect(plan.trials.map(\.workload.seed) == [7, 7, 8, 8])
    }

    @Test("irrelevant settings don't multiply trials")
    func irrelevantSettings() throws {
        let plan = try ScenarioFixtures.plan(
            "trials: [{systems: [mcs, ring], durability: [memory, synced], in-flight: [1, 4], clients: [1, 8]}]")
        #expect(
            plan.trials.map(\.line) == [
                "mcs, 1 thread", "ring, 10 nodes, 100000 keys", "mcs, 8 threads",
                "ring, 10 nodes, 100000 keys, 8 threads",
            ])
    }

    @Test("the loop is open with a rate and closed without one")
    func arrivals() throws {
        let plan = try ScenarioFixtures.plan(
            """
            trials:
              - {systems: raft, think: 2ms}
              - {systems: raft, rate: [5000, 20k/s], arrival: [constant, poisson]}
              - {systems: raft, rate: 10}
            """)
        #expect(
            plan.trials.map(\.arrival) == [
                .closed(thinkNanoseconds: 2_000_000), .constant(perSecond: 5000), .poisson(perSecond: 5000),
                .constant(perSecond: 20_000), .poisson(perSecond: 20_000), .constant(perSecond: 10),
            ])
    }

    @Test("addresses select external servers")
    func external() throws {
        let scenario = try Scenario(flags: [(.connect, ["127.0.0.1:7000,127.0.0.1:7001"])])
        let plan = try Plan([scenario], catalogue: .all)
        #expect(plan.trials.map(\.subject) == [.external])
        #expect(plan.trials[0].connect == ["127.0.0.1:7000", "127.0.0.1:7001"])
        #expect(
            ScenarioFixtures.refusal("name: s\ntrials:\n  - systems: raft\n    key-prefix: 'mine:'\n")?
                .contains("key-prefix goes with connect") == true)
        #expect(plan.trials[0].nodes == 2)
        #expect(plan.trials[0].variant == "resp")
    }

    private func servers(_ facts: [String: String], at address: String = "127.0.0.1:6379") throws -> KnownServers {
        KnownServers([address: try #require(ServerIdentity(facts: facts))])
    }

    private func external(_ flags: [(field: TrialSetting, values: [String])], _ servers: KnownServers) throws
        -> [PlannedTrial]
    {
        let scenario = try Scenario(flags: [(.connect, ["127.0.0.1:6379"])] + flags)
        return try Plan([scenario], catalogue: .all, servers: servers).trials
    }

    @Test("a server is named as it reports itself, and contradicting settings are refused")
    func identities() throws {
        let redis = try servers(["redis_version": "7.0.15", "aof_enabled": "0"])
        #expect(try external([], redis).map(\.variant) == ["redis"])
        #expect(try external([(.systems, ["resp"])], redis).map(\.variant) == ["redis"])
        #expect(try external([(.durability, ["memory"])], redis).map(\.durability) == [.memory])
        for (flags, hint) in [
            ([(.systems, ["raft"])], "127.0.0.1:6379 is redis 7.0.15, not raft"),
            ([(.durability, ["synced"])], "of redis 7.0.15 at 127.0.0.1:6379 is memory, not synced"),
        ] as [([(field: TrialSetting, values: [String])], String)] {
            let error = #expect(throws: ScenarioError.self) { try external(flags, redis) }
            #expect(error?.reason.contains(hint) == true, "\(error?.reason ?? "accepted")")
        }
        let valkey = try servers(["redis_version": "7.2.4", "server_name": "valkey", "valkey_version": "8.0.1"])
        #expect(try external([], valkey).map(\.variant) == ["valkey"])
        let node = try servers(["coordbench_wire_version": "3", "system": "raft", "durability": "synced"])
        let trial = try #require(try external([], node).first)
        #expect(trial.variant == "raft" && trial.durability == .synced && trial.subject == .external)
    }

    @Test("passwords are stripped from addresses, and invalid addresses are refused")
    func addresses() throws {
        var passwords = ServerPasswords(usual: "usual")
        let address = try passwords.take(from: ServerURL(parsing: "redis://ann:se%3Acret@localhost/2"))
        #expect(address == "redis://ann:@localhost:6379/2")
        #expect(try passwords.logins(at: passwords.url(of: address)).data.password == "se:cret")
        #expect(try passwords.logins(at: passwords.url(of: "other:1")).data.password == "usual")
        for (address, hint) in [
            ("redis://:secret@localhost", "set REDISCLI_AUTH"), ("rediss://:secret@localhost", "set REDISCLI_AUTH"),
            ("redis://localhost/two", "number of a database"), ("localhost", "host:port is needed"),
            ("localhost:0", "host:port is needed"), ("etcd://localhost:0", "host:port is needed"),
        ] {
            let error = #expect(throws: ScenarioError.self) {
                try Plan([Scenario(flags: [(.connect, [address])])], catalogue: .all)
            }
            #expect(error?.reason.contains("secret") == false)
            #expect(error?.reason.contains(hint) == true, "\(error?.reason ?? "accepted")")
        }
    }

    @Test(
        "a plan refuses a flag that has no effect on any of its systems",
        arguments: [
            ("mcs", .durability, "synced"), ("bounded-ring", .clients, "8"), ("ring", .warmUp, "2s"),
            ("raft", .hold, "1ms"),
            ("lock-server", .valueSize, "1KiB"), ("2pc", .lease, "1s"), ("mcs", .inFlight, "4"),
            ("cas-stack", .hold, "1ms"), ("cas-stack", .keyCount, "5"), ("cas-stack", .valueSize, "1KiB"),
        ] as [(String, TrialSetting, String)])
    func idleFlags(system: String, setting: TrialSetting, value: String) throws {
        let idle = try Scenario(flags: [(.systems, [system]), (setting, [value])])
        let error = #expect(throws: ScenarioError.self) { try Plan([idle], catalogue: .all) }
        #expect(error?.description == "--\(setting.flag): \(setting.name) has no effect on \(system); leave it out")
        // The flag is accepted if it affects another system.
        let other = setting == .valueSize ? "raft" : "lock-server"
        let mixed = try Scenario(flags: [(.systems, [system, other]), (setting, [value])])
        #expect(try Plan([mixed], catalogue: .all).trials.count == 2)
    }

    @Test("the defaults match the help texts", arguments: TrialSetting.all)
    func defaults(setting: TrialSetting) throws {
        guard let usual = setting.usual?.split(separator: ",").first.map(String.init),
            ![.nodes, .mix, .arrival, .keyPrefix, .findMaxTolerance].contains(setting)
        else { return }
        // Only locks are held, and they have a number of their own.
        for system in setting == .hold ? ["lock-server"] : ["raft", "lock-server"] {
            let usual = setting == .keyCount && system == "lock-server" ? "8" : usual
            #expect(setting.usual?.contains(usual) == true)
            var given = try Scenario(flags: [(.systems, [system])])
            let plain = try Plan([given], catalogue: .all).trials
            try given.setUnlessGiven([(setting, usual)])
            #expect(try Plan([given], catalogue: .all).trials == plain, "\(usual)")
        }
    }

    @Test("a trial's rerun command yields the same trial")
    func commands() throws {
        for flags in [
            [
                (.systems, ["raft"]), (.rate, ["500"]), (.arrival, ["poisson"]), (.faults, ["1s kill 0"]),
                (.judge, ["off"]),
            ],
            [(.systems, ["mcs"]), (.clients, ["3"]), (.hold, ["1us"])], [(.systems, ["jump"]), (.nodes, ["7"])],
            [(.systems, ["lock-server"]), (.lease, ["2s"]), (.think, ["uniform:1ms..3ms"]), (.requests, ["500"])],
            [(.systems, ["zab"]), (.population, ["2 mix get", "3 mix put think 1ms"]), (.timeout, ["1s"])],
        ] as [[(field: TrialSetting, values: [String])]] {
            let trial = try #require(try Plan([try Scenario(flags: flags)], catalogue: .all).trials.first)
            var again: [(field: TrialSetting, values: [String])] = [(.systems, [trial.variant])]
            var words = TrialSetting.commandWords(for: trial)[...]
            while let flag = words.popFirst() {
                let setting = try #require(
                    TrialSetting.all.first { "--\($0.flag)" == flag || flag == "--no-judge" && $0 == .judge })
                again.append((setting, [setting == .judge ? "off" : words.popFirst() ?? ""]))
            }
            // A flag that is given again has several values.
            let groups = Dictionary(grouping: again, by: \.field).map {
                (field: $0.key, values: $0.value.flatMap(\.values))
            }
            #expect(try Plan([try Scenario(flags: groups)], catalogue: .all).trials == [trial], "\(again)")
        }
    }

    @Test("the estimated time is the sum of windows, warm-ups and an allowance")
    func duration() throws {
        let plan = try ScenarioFixtures.plan("trials: [{systems: raft, duration: 10s, warm-up: 2s, repetitions: 3}]")
        #expect(plan.estimatedNanoseconds == 2_000_000_000 + 3 * 13_000_000_000)
        #expect(plan.text.hasSuffix("3 trials, about 41 s"))
    }

    @Test(
        "a plan with too many trials is refused",
        arguments: [
            "trials: [{systems: raft, seed: [\((1...101).map(String.init).joined(separator: ","))], "
                + "clients: [\((1...100).map(String.init).joined(separator: ","))]}]",
            "trials: [{systems: [raft, unreplicated], clients: [\((1...6).map(String.init).joined(separator: ","))], "
                + "repetitions: 1000}]",
        ])
    func tooLarge(text: String) {
        #expect(ScenarioFixtures.refusal(text)?.contains("more than 10000 trials") == true)
    }

    @Test("an error names the invalid flag")
    func flags() {
        #expect(
            throws: ScenarioError(
                "judge can't be 'maybe': on or off is needed; for example on, off", at: .commandLine("--judge"))
        ) {
            try Scenario(flags: [(.systems, ["raft"]), (.judge, ["maybe"])])
        }
    }

    @Test("flags override the file, which overrides defaults")
    func precedence() throws {
        var scenario = try ScenarioFile.parse(
            "defaults: {clients: 2, in-flight: 3}\ntrials: [{systems: raft, clients: 5}]", path: "s.yaml")
        try scenario.override(with: [(.inFlight, ["9"]), (.nodes, ["5"])])
        let trial = try #require(try Plan([scenario], catalogue: ScenarioFixtures.catalogue).trials.first)
        #expect([trial.clients, trial.inFlight, trial.nodes] == [5, 9, 5])
    }

    @Test("a quick run keeps every trial and shortens it")
    func quick() throws {
        var scenario = try ScenarioFile.parse(
            "trials: [{systems: raft, clients: [1, 2], duration: [1s, 2s], repetitions: 5}]", path: "s.yaml")
        scenario.shorten(to: QuickLimits())
        let plan = try Plan([scenario], catalogue: ScenarioFixtures.catalogue)
        #expect(plan.trials.map(\.clients) == [1, 2])
        #expect(plan.trials.map(\.windowNanoseconds) == [300_000_000, 300_000_000])
        #expect(plan.trials.map(\.warmUpNanoseconds) == [100_000_000, 100_000_000])
    }
}

@Suite("Running a plan", .takingTurns)
struct PlanRunTests {
    /// Records progress calls; used from one thread.
    private final class Log: PlanProgress {
        var lines: [String] = []
        func began(_ plan: Plan) { lines.append("plan \(plan.trials.count)") }
        func began(_ trial: PlannedTrial, of plan: Plan) { lines.append("begin \(trial.number)") }
        func ended(_ trial: PlannedTrial, _ result: Int) { lines.append("end \(result)") }
        func ended() { lines.append("done") }
    }

    private struct Broken: Error {}

    private let plan: Plan

    init() throws {
        plan = try ScenarioFixtures.plan("trials: [{systems: raft, clients: [1, 2, 3]}]")
    }

    @Test("running a plan saves every result before the next trial begins")
    func saves() throws {
        let log = Log()
        let run = PlanRun<Int>(perform: { $0.number }, save: { log.lines.append("save \($0)") })
        let outcome = try run.run(plan, interruption: Interruption(), progress: log)
        #expect(outcome.results == [1, 2, 3])
        #expect(!outcome.isInterrupted)
        #expect(
            log.lines == [
                "plan 3", "begin 1", "save 1", "end 1", "begin 2", "save 2", "end 2", "begin 3", "save 3", "end 3",
                "done",
            ])
    }

    @Test("an interrupted run keeps its results, including the current trial's")
    func interrupted() throws {
        let interruption = Interruption()
        let log = Log()
        let run = PlanRun<Int>(
            perform: { trial in
                if trial.number == 2 { interruption.request() }
                return trial.number
            }, save: { log.lines.append("save \($0)") })
        let outcome = try run.run(plan, interruption: interruption, progress: log)
        #expect(outcome.results == [1, 2])
        #expect(outcome.isInterrupted)
        #expect(log.lines.contains("save 2"))
    }

    @Test("running a plan stops at a trial that can't be run and says which")
    func failure() throws {
        let run = PlanRun<Int>(
            perform: { trial in
                if trial.number == 2 { throw Broken() }
                return trial.number
            }, save: { _ in })
        let outcome = try run.run(plan, interruption: Interruption(), progress: Log())
        #expect(outcome.results == [1])
        #expect(outcome.failure?.trial.number == 2)
        #expect(outcome.failure?.error is Broken)
    }

    @Test("a plan can go on after a trial whose servers fail, but not after any other error")
    func outlastedFailure() throws {
        for (error, results) in [(DeploymentError("no start") as any Error, [1, 3]), (Broken(), [1])] {
            var run = PlanRun<Int>(
                perform: { trial in
                    if trial.number == 2 { throw error }
                    return trial.number
                }, save: { _ in })
            run.outlastsFailures = true
            let outcome = try run.run(plan, interruption: Interruption(), progress: Log())
            #expect(outcome.results == results && outcome.failure?.trial.number == 2)
        }
    }

    @Test("a system that has failed twice isn't started again")
    func repeatedFailure() throws {
        let log = Log()
        var run = PlanRun<Int>(perform: { _ in throw DeploymentError("no start") }, save: { _ in })
        run.outlastsFailures = true
        var same = plan
        for place in same.trials.indices { same.trials[place].variant = "raft" }
        let outcome = try run.run(same, interruption: Interruption(), progress: log)
        #expect(outcome.failures.all.map(\.trial.number) == [1, 2, 3])
        #expect(log.lines == ["plan 3", "begin 1", "begin 2", "done"])
    }

    @Test("a run ends immediately if a result can't be saved")
    func unsaved() {
        let run = PlanRun<Int>(perform: { $0.number }, save: { _ in throw Broken() })
        #expect(throws: Broken.self) { try run.run(plan, interruption: Interruption(), progress: Log()) }
    }

    @Test("each interruption handler runs once, even if it is registered late")
    func handlers() {
        let interruption = Interruption()
        let counts = Counter()
        interruption.onRequest { counts.add(1) }
        #expect(interruption.request())
        #expect(!interruption.request())
        interruption.onRequest { counts.add(10) }
        #expect(counts.value == 11)
    }
}
