import ProtocolKit
import Records
import Testing
import Tier
import Workload

@testable import LoadGeneration

@Suite("The load, in virtual time", .takingTurns)
struct LoadMachineTests {
    /// Runs a load against a server that a closure describes. Times are in milliseconds.
    private final class Bench: LoadRuntime {
        /// When and how an attempt ends, and the time until its follow-up; nil if it never ends.
        typealias Answer = (time: UInt64, ending: Ending, followUp: UInt64?)

        var load: LoadMachine
        var stopped: Set<Int> = []
        var sent: [(time: UInt64, attempt: LoadMachine.Attempt)] = []
        var phases: [String] = []
        private var inFlight: [(user: Int, answer: Answer)] = []
        private var now: UInt64 = 0
        private let plan: PlannedTrial

        init(clients: Int = 1, mix: String = "put", _ change: (inout PlannedTrial) -> Void = { _ in }) throws {
            var plan = PlannedTrial(
                variant: "any", subject: .cluster, family: .consensus, nodes: 1,
                workload: WorkloadOptions(mix: try OperationMix(parsing: mix)))
            (plan.clients, plan.warmUpNanoseconds, plan.windowNanoseconds) = (clients, 0, .milliseconds(100))
            plan.timeoutNanoseconds = .milliseconds(160)
            change(&plan)
            self.plan = plan
            load = LoadMachine(LoadSeat(plan), kinds: [mix, "release"], followUpKinds: ["release"])
        }

        func isRunning(client: Int) -> Bool { !stopped.contains(client) }
        func drawKind() -> Int { 0 }

        /// Runs one turn, and returns its record.
        @discardableResult
        func run(_ server: (_ time: UInt64, LoadMachine.Attempt) -> Answer?) -> TrialRecord {
            func send(_ attempt: LoadMachine.Attempt) {
                load.noteSent(by: attempt.user, kind: attempt.origin == .followUp ? 1 : 0, at: now)
                sent.append((now / 1_000_000, attempt))
                if let answer = server(now / 1_000_000, attempt) { inFlight.append((attempt.user, answer)) }
            }
            load.begin(LoadTurn(whole: plan), at: now, now: now)
            while load.phase != .rest {
                let first = inFlight.indices.min { inFlight[$0].answer.time < inFlight[$1].answer.time }
                if let first, case let time = UInt64.milliseconds(inFlight[first].answer.time), time < load.nextTime {
                    let (user, answer) = inFlight.remove(at: first)
                    now = time
                    if load.retries(user, after: answer.ending, at: now) { continue }
                    let pause = answer.followUp.map { UInt64.milliseconds($0) }
                    if let next = load.end(user, answer.ending, followUpAfter: pause, at: now) { send(next) }
                    continue
                }
                now = max(now, load.nextTime)
                while let step = load.nextStep(at: now, self) {
                    switch step {
                    case .send(let attempt): send(attempt)
                    case .entered(let phase): phases.append("\(phase) \(now / 1_000_000)")
                    }
                }
            }
            var record = TrialRecord(plan: plan, programVersion: "", started: .now(), windowNanoseconds: 0)
            var measured = Measurements(record)
            load.recorder.figures().fill(&measured)
            record = TrialRecord(measured)
            return record
        }
    }

    private func milliseconds(_ nanoseconds: Double?) -> Double { ((nanoseconds ?? .nan) / 1e6).rounded() }

    @Test("a closed loop starts a user's next operation when the last has ended, and counts only the window's")
    func closedLoop() throws {
        let bench = try Bench { $0.warmUpNanoseconds = .milliseconds(50) }
        let record = bench.run { time, _ in (time + 30, .answered, nil) }
        #expect(bench.sent.map(\.time) == [0, 30, 60, 90, 120])
        #expect(bench.phases == ["window 50", "drain 150", "rest 150"])
        #expect(record.arrivals.offered == 3 && record.arrivals.completed == 3)
    }

    @Test("a user of a closed loop pauses for its think time")
    func thinking() throws {
        let bench = try Bench { $0.arrival = .closed(thinkNanoseconds: .milliseconds(30)) }
        bench.run { time, _ in (time + 10, .answered, nil) }
        #expect(bench.sent.map(\.time) == [0, 40, 80])
        #expect(bench.phases.last == "rest 100")
    }

    @Test("in an open loop, an arrival during a stall has the rest of it as latency, and not as service time")
    func stall() throws {
        let bench = try Bench { $0.arrival = .constant(perSecond: 100) }
        let record = bench.run { time, _ in (time == 20 ? 70 : time + 1, .answered, nil) }
        #expect(bench.sent.map(\.time) == [0, 10, 20, 70, 71, 72, 73, 74, 80, 90])
        // The arrivals of 20 to 70 ms take 50, 41, 32, 23, 14 and 5 ms, and the other four 1 ms.
        let all = record.allOperations
        #expect(milliseconds(all.latency.mean.map { $0 * 10 }) == 169)
        #expect(milliseconds(all.service?.mean.map { $0 * 10 }) == 59)
    }

    @Test("every arrival is accounted for when the server never answers")
    func silence() throws {
        let bench = try Bench(clients: 2) { $0.arrival = .constant(perSecond: 100) }
        let arrivals = bench.run { _, _ in nil }.arrivals
        #expect((arrivals.offered, arrivals.inFlightAtEnd, arrivals.dropped) == (10, 2, 8))
        #expect(bench.phases == ["window 0", "drain 100", "rest 270"])
    }

    @Test("a drain that has timed out shortens the next one, except in overtime", arguments: [false, true])
    func drainAfterTimeout(isOvertime: Bool) throws {
        let bench = try Bench()
        if isOvertime { bench.load.recorder.beginOvertime() }
        bench.run { _, _ in nil }
        #expect(bench.load.drainNanoseconds == .milliseconds(isOvertime ? 170 : 100))
    }

    @Test("the window ends with the last of the wanted requests", arguments: [true, false])
    func requests(isClosed: Bool) throws {
        let bench = try Bench {
            $0.requests = 3
            if !isClosed { $0.arrival = .constant(perSecond: 100) }
        }
        let record = bench.run { time, _ in (time + 10, .answered, nil) }
        #expect(bench.sent.map(\.time) == [0, 10, 20])
        #expect(record.arrivals.completed == 3 && record.windowNanoseconds == .milliseconds(30) + 1)
    }

    @Test("a follow-up is sent after the window's end, and a new operation isn't")
    func followUp() throws {
        let bench = try Bench(mix: "acquire")
        bench.run { time, attempt in (time + 10, .answered, attempt.origin == .drawn ? 50 : nil) }
        #expect(bench.sent.map(\.time) == [0, 60, 70, 130])
        #expect(bench.sent.map(\.attempt.origin) == [.drawn, .followUp, .drawn, .followUp])
        #expect(bench.phases.last == "rest 140")
    }

    @Test("a failed attempt is repeated and counts as one operation; a write of unknown outcome isn't repeated")
    func retries() throws {
        let bench = try Bench { ($0.retry, $0.arrival) = (.immediate(1), .constant(perSecond: 20)) }
        let record = bench.run { time, _ in
            (time + 10, time == 0 ? .failed(.overloaded) : time == 50 ? .indeterminate(.timedOut) : .answered, nil)
        }
        #expect(bench.sent.map(\.attempt.origin) == [.drawn, .retry, .drawn])
        #expect((record.arrivals.completed, record.arrivals.timedOut, record.furtherAttempts) == (1, 1, 1))
        #expect(milliseconds(record.allOperations.latency.mean) == 20)
    }

    @Test("a slow read is hedged by an idle user whose client runs, and the first answer counts", arguments: [1, 2])
    func hedge(running: Int) throws {
        let bench = try Bench(clients: 2, mix: "get") {
            ($0.retry, $0.arrival) = (.hedge(.milliseconds(5)), .constant(perSecond: 10))
        }
        bench.stopped = running == 1 ? [1] : []
        let record = bench.run { time, attempt in (time + (attempt.origin == .drawn ? 40 : 3), .answered, nil) }
        #expect(bench.sent.map(\.attempt.origin) == [.drawn, .hedge(of: 0)].prefix(running).map(\.self))
        #expect(record.arrivals.offered == 1 && record.arrivals.completed == 1)
        #expect(milliseconds(record.allOperations.latency.mean) == (running == 2 ? 8 : 40))
    }
}
