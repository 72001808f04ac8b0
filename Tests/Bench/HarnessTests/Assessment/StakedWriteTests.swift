import ByteCoding
import KeyValue
import ProtocolKit
import Records
import Testing
import Workload

@testable import LoadGeneration

@Suite("The writes that are staked on a fault")
struct StakedWriteTests {
    @Test("on a user's store, each kind is the last write of some key", arguments: [false, true])
    func kinds(hasFile: Bool) throws {
        var plan = PlannedTrial(
            variant: "any", subject: .cluster, family: .consensus, nodes: 1,
            workload: WorkloadOptions(mix: try OperationMix(parsing: "put=1,cas=1")))
        plan.systemFile = hasFile ? "mine.yaml" : nil
        plan.extraWrites = [.delete]
        let writes = StakedWrites<KeyValueCommand>(of: KeyValueSource.self, plan, probes: nil, setAlarm: { _, _ in }) {
            _, _, then in
            then(StakeReceipt(client: 0, time: 0, node: nil))
        }
        let stakes = try #require(writes)
        stakes.place(before: 0, at: .seconds(1))
        let last = Dictionary(stakes.placed.map { ($0.removal?.shellCommand, $0.kind) }) { $1 }
        let others = hasFile ? ["a put of an old key", "a cas", "a delete"] : []
        #expect(Set(last.values) == Set(["a put of a new key"] + others))
        let histories = Dictionary(grouping: stakes.placed, by: \.removal?.shellCommand).values.map { $0.map(\.kind) }
        #expect(histories.contains(["a put of a new key", "a delete", "a put of an old key"]) == hasFile)
        #expect(!stakes.isPlacing(at: .seconds(1)))
    }

    @Test("real replicas get new keys at several distances before a fault", arguments: [1, 3])
    func leadUp(nodes: Int) throws {
        var plan = PlannedTrial(
            variant: "any", subject: .cluster, family: .consensus, nodes: nodes,
            workload: WorkloadOptions(mix: try OperationMix(parsing: "put"), keyPrefix: "a"))
        plan.warmUpNanoseconds = 0
        plan.faults = [try TimedFault(parsing: "1s kill 0")]
        var times: [UInt64] = []
        let setAlarm: NodeWatch.SetAlarm = { time, work in
            times.append(time / 1_000_000)
            work(time)
        }
        let writes = StakedWrites<KeyValueCommand>(of: KeyValueSource.self, plan, probes: nil, setAlarm: setAlarm) {
            _, _, then in
            then(StakeReceipt(client: 0, time: 0, node: nil))
        }
        let stakes = try #require(writes)
        let prologue = stakes.placed.count
        stakes.placeAtStart(at: 0, windowStart: 0)
        #expect(times.sorted() == (nodes > 1 ? [600, 900, 975] : []))
        #expect(Set(stakes.placed.map(\.removal?.shellCommand)).count == prologue + times.count)
    }

    @Test("a fault that waits for old writes to spread gets fresh ones through each node")
    func endOfWait() throws {
        var plan = PlannedTrial(
            variant: "any", subject: .cluster, family: .consensus, nodes: 3,
            workload: WorkloadOptions(mix: try OperationMix(parsing: "put"), keyPrefix: "a"))
        plan.systemFile = "mine.yaml"
        plan.faults = [try TimedFault(parsing: "1s run: true")]
        var alarms: [(due: UInt64, work: (UInt64) -> Void)] = []
        var writers: Set<Int> = []
        let writes = StakedWrites<KeyValueCommand>(
            of: KeyValueSource.self, plan, probes: .init(count: 3, refusals: { _ in 0 }),
            setAlarm: { alarms.append(($0, $1)) },
            send: { operation, client, _ in if case .get = operation {} else { writers.insert(client) } })
        let stakes = try #require(writes)
        stakes.replicas.spreadTime = .seconds(2)
        stakes.place(before: 0, at: .seconds(1))
        writers = []
        for alarm in alarms where (.milliseconds(1_900)..<(.seconds(2))).contains(alarm.due) { alarm.work(alarm.due) }
        #expect(writers == [0, 1, 2])
    }

    @Test("while a node is away, keys of the prologue change in each way, and the newest key stays")
    func oldKeys() throws {
        var plan = PlannedTrial(
            variant: "any", subject: .cluster, family: .consensus, nodes: 3,
            workload: WorkloadOptions(mix: try OperationMix(parsing: "put"), keyPrefix: "a"))
        plan.extraWrites = [.delete]
        plan.faults = [try TimedFault(parsing: "1s kill 0")]
        var alarms: [(UInt64) -> Void] = []
        let setAlarm: NodeWatch.SetAlarm = { _, work in alarms.append(work) }
        let writes = StakedWrites<KeyValueCommand>(of: KeyValueSource.self, plan, probes: nil, setAlarm: setAlarm) {
            _, _, then in
            then(StakeReceipt(client: 0, time: 0, node: nil))
        }
        let stakes = try #require(writes)
        let prologue = Set(stakes.placed.map(\.removal?.shellCommand))
        stakes.place(before: 0, at: .seconds(1))
        let newest = stakes.placed.last?.removal?.shellCommand
        let before = stakes.placed.count
        stakes.noteStrike(nil, at: .seconds(1))
        for _ in 0..<8 { alarms.removeFirst()(0) }
        let later = stakes.placed[before...]
        let changes = later.filter { prologue.contains($0.removal?.shellCommand) }
        #expect(changes.map(\.kind) == (0..<4).flatMap { _ in ["a put of an old key", "a delete"] })
        #expect(Set(changes.map(\.removal?.shellCommand)).count == changes.count)
        #expect(!later.contains { $0.removal?.shellCommand == newest })
    }

    @Test("each node of a user's store may cache the keys that an outage changes or creates")
    func cachedKeys() throws {
        var plan = PlannedTrial(
            variant: "any", subject: .cluster, family: .consensus, nodes: 3,
            workload: WorkloadOptions(mix: try OperationMix(parsing: "put"), keyPrefix: "a"))
        plan.systemFile = "mine.yaml"
        plan.faults = [try TimedFault(parsing: "1s pause 0")]
        var alarms: [(UInt64) -> Void] = []
        var readers: [Bytes: Set<Int>] = [:]
        let setAlarm: NodeWatch.SetAlarm = { _, work in alarms.append(work) }
        let writes = StakedWrites<KeyValueCommand>(of: KeyValueSource.self, plan, probes: nil, setAlarm: setAlarm) {
            operation, client, then in
            if case .get(let key) = operation { readers[key, default: []].insert(client) }
            then(StakeReceipt(client: client, time: 0, node: nil))
        }
        let stakes = try #require(writes)
        stakes.leadUpToOutages(at: 0, windowStart: 0)
        while !alarms.isEmpty { alarms.removeFirst()(0) }
        let before = stakes.placed.count
        stakes.noteStrike(plan.faults[0].form, at: UInt64.seconds(1))
        alarms.removeFirst()(0)
        let cached = stakes.placed[before...].filter {
            if case .get(let key) = $0.read { readers[key] == [0, 1, 2] } else { false }
        }
        #expect(cached.map(\.kind) == ["a put of an old key", "a put of a new key"])
    }

    @Test("a cas is staked although the load has none, and one that creates a key needs no delete")
    func extras() throws {
        let options = WorkloadOptions(mix: try OperationMix(parsing: "get=1,put=1"))
        let series = KeyValueSource.stakedWrites(1, options: options, with: [.cas, .create])
        #expect(series.suffix(2).map(\.kind) == ["a cas", "a cas of a new key"])
        #expect(series.count { $0.removal?.shellCommand == series.last?.removal?.shellCommand } == 1)
    }
}
