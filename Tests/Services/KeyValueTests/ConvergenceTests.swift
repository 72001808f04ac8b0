import ProtocolKit
import Testing
import Verification
import Workload

@testable import KeyValue

@Suite("The convergence of an eventually consistent store")
struct ConvergenceTests {
    private static let end = UInt64.seconds(20)
    private static let first: UInt64 = 1 << 36 | 1
    private static let second: UInt64 = 2 << 36 | 1

    /// Client 0 writes at 1 s, and some client at a later time. Then each node is read.
    private func judge(
        secondAt milliseconds: UInt64 = 1_100, by client: Int = 1, _ outcome: KeyValueOperation.Outcome = .ok,
        first: UInt64 = first, reads: [UInt64]
    ) throws -> KeyValueJudge {
        var judge = KeyValueJudge(
            options: WorkloadOptions(mix: try OperationMix(parsing: "get=1,put=1")), promise: .eventual)
        let writes = [
            (0, first, UInt64.seconds(1), KeyValueOperation.Outcome.ok),
            (client, Self.second, .milliseconds(milliseconds), outcome),
        ]
        for (client, value, time, outcome) in writes {
            let note = KeyValueNote(.put, .register, 0, argument: value)
            judge.record(client: client, user: client, note, outcome, result: 0, sent: time, received: time + 10)
        }
        for (node, value) in reads.enumerated() {
            let note = KeyValueNote(.get, .register, 0)
            judge.record(client: node, user: 9, note, .ok, result: value, sent: Self.end, received: Self.end + 10)
        }
        return judge
    }

    private func diverges(_ judge: KeyValueJudge, faults: ClosedRange<UInt64>? = nil, isReplicated: Bool = true) -> Bool
    {
        let spans = faults.map { [$0] } ?? []
        let times = FaultTimes(disturbances: spans, crashes: spans.map { .init(of: 0, in: $0) })
        return judge.divergence(ofReadsSince: Self.end, faults: times, receipts: [], isReplicated: isReplicated) != nil
    }

    private func diverges(_ judge: KeyValueJudge, _ faults: FaultTimes, _ receipts: [StakeReceipt] = []) -> Bool {
        judge.divergence(ofReadsSince: Self.end, faults: faults, receipts: receipts, isReplicated: true) != nil
    }

    private func receipt(client: Int = 1, at milliseconds: UInt64, node: Int, test: Int? = nil) -> StakeReceipt {
        StakeReceipt(client: client, time: .milliseconds(milliseconds) + 10, node: node, test: test)
    }

    private func crash(of node: Int, at milliseconds: UInt64) -> FaultTimes {
        let time = UInt64.milliseconds(milliseconds)
        return FaultTimes(disturbances: [time...time], crashes: [.init(of: node, in: time...time)])
    }

    @Test("it is awaited under the promises that let a client miss another's write for ever")
    func promises() throws {
        let options = WorkloadOptions(mix: try OperationMix(parsing: "get=1,put=1"))
        let waiting = ConsistencyModel.allCases.filter {
            KeyValueJudge(options: options, promise: $0).awaitsConvergence
        }
        #expect(waiting == [.session, .eventual])
    }

    @Test("replicas must agree, on either of two writes that are close in time")
    func agreement() throws {
        #expect(diverges(try judge(reads: [Self.first, Self.second])))
        #expect(!diverges(try judge(reads: [Self.first, Self.first])))
        #expect(!diverges(try judge(reads: [Self.second, Self.second])))
        #expect(diverges(try judge(reads: [ValueIdentity.absent])))
    }

    @Test("an acknowledged write replaces its client's earlier one, one that has spread, and any on a single node")
    func dropped() throws {
        #expect(diverges(try judge(by: 0, reads: [Self.first])))
        #expect(diverges(try judge(secondAt: 4_000, reads: [Self.first])))
        #expect(diverges(try judge(reads: [Self.first]), isReplicated: false))
        #expect(!diverges(try judge(by: 0, .indeterminate, reads: [Self.first])))
    }

    @Test("a fault excuses the loss of a write only until it has ended")
    func faults() throws {
        let span = UInt64.seconds(2)...UInt64.seconds(5)
        #expect(!diverges(try judge(secondAt: 4_000, reads: [Self.first]), faults: span))
        #expect(diverges(try judge(secondAt: 8_000, reads: [Self.first]), faults: span))
    }

    @Test("a fault that never ends excuses no loss of a write that had spread before it")
    func lastingFault() throws {
        #expect(diverges(try judge(secondAt: 4_000, reads: [Self.first]), faults: UInt64.seconds(7)...UInt64.max))
        #expect(diverges(try judge(reads: [ValueIdentity.absent]), faults: UInt64.seconds(2)...UInt64.max))
    }

    @Test("nor that of a client's own later write", arguments: [0, 1])
    func ownWrite(client: Int) throws {
        let history = try judge(by: client, reads: [Self.first])
        #expect(diverges(history, faults: UInt64.seconds(4)...UInt64.seconds(5)) == (client == 0))
        #expect(!diverges(history, faults: UInt64.seconds(3)...UInt64.seconds(5)))
    }

    @Test(
        "a write during a fault must outlast it, unless a crash follows before it has spread",
        arguments: [(nil, true), (7, false), (9, true)] as [(UInt64?, Bool)])
    func duringFault(crash: UInt64?, mustLast: Bool) throws {
        let crashes = crash.map { [UInt64.seconds($0)...UInt64.seconds($0)] } ?? []
        let times = FaultTimes(
            disturbances: [UInt64.seconds(4)...UInt64.seconds(6)] + crashes,
            crashes: crashes.map { .init(of: 0, in: $0) })
        let history = try judge(secondAt: 5_000, reads: [Self.first])
        #expect(diverges(history, times) == mustLast)
    }

    @Test(
        "the crash of another node than the one that has answered excuses only half a second",
        arguments: [(1, 6_500, false), (1, 7_500, true), (2, 5_400, false), (2, 5_600, true)] as [(Int, UInt64, Bool)])
    func otherNode(dead: Int, time: UInt64, mustLast: Bool) throws {
        let history = try judge(secondAt: 5_000, reads: [Self.first])
        #expect(diverges(history, crash(of: dead, at: time), [receipt(at: 5_000, node: 1)]) == mustLast)
    }

    @Test("two clients' writes through one node keep their order", arguments: [0, 1])
    func sameNode(node: Int) throws {
        let receipts = [receipt(client: 0, at: 1_000, node: 0), receipt(at: 1_100, node: node)]
        #expect(diverges(try judge(reads: [Self.first]), FaultTimes(), receipts) == (node == 0))
    }

    @Test("a client that a fault has moved may write to a node that lacks its earlier write", arguments: [0, 1])
    func movedClient(node: Int) throws {
        let receipts = [receipt(client: 0, at: 1_000, node: 0), receipt(client: 0, at: 5_000, node: node)]
        let faults = FaultTimes(disturbances: [0...UInt64.seconds(6)])
        #expect(diverges(try judge(secondAt: 5_000, by: 0, reads: [Self.first]), faults, receipts) == (node == 0))
    }

    @Test("a receipt finds its write, in whatever order the clients have begun")
    func receiptOfLateClient() throws {
        let history = try judge(secondAt: 5_000, by: 7, reads: [Self.first])
        #expect(diverges(history, crash(of: 2, at: 6_000), [receipt(client: 7, at: 5_000, node: 1)]))
    }

    @Test("a new key may take as long to spread, but must outlast a crash of several nodes", arguments: [false, true])
    func newKey(areSeveral: Bool) throws {
        let history = try judge(by: 0, reads: [ValueIdentity.absent])
        let receipts = [1_000, 1_100].map { receipt(client: 0, at: $0, node: 0) }
        var faults = crash(of: 0, at: 2_000)
        if areSeveral { faults.crashes += crash(of: 1, at: 2_010).crashes }
        #expect(diverges(history, faults, receipts) == areSeveral)
    }

    @Test("a crash excuses no write that was found after it", arguments: [5_200, 7_000] as [UInt64])
    func sighting(at milliseconds: UInt64) throws {
        var history = try judge(secondAt: 5_000, reads: [Self.first])
        let time = UInt64.milliseconds(milliseconds)
        let read = KeyValueNote(.get, .register, 0)
        history.record(client: 2, user: 2, read, .ok, result: Self.second, sent: time, received: time + 10)
        #expect(diverges(history, crash(of: 1, at: 6_000), [receipt(at: 5_000, node: 1)]) == (milliseconds > 6_000))
    }

    /// Node 1 answers a delete at 5 s, and crashes at 6 s. Node 2 crashes at 9 s, and the old value is back at the end.
    ///
    /// - Parameter reads: the nodes, the times, and whether each read finds the old value.
    private func losesDelete(reads: [(node: Int, milliseconds: UInt64, findsValue: Bool)]) throws -> Bool {
        var history = try judge(secondAt: 900, by: 0, reads: [Self.first])
        let delete = KeyValueNote(.delete, .register, 0)
        history.record(client: 1, user: 1, delete, .ok, result: 1, sent: .seconds(5), received: .seconds(5) + 10)
        var receipts = [receipt(at: 5_000, node: 1)]
        for (node, milliseconds, findsValue) in reads {
            let time = UInt64.milliseconds(milliseconds)
            let value = findsValue ? Self.first : ValueIdentity.absent
            let read = KeyValueNote(.get, .register, 0)
            history.record(client: node, user: 9, read, .ok, result: value, sent: time, received: time + 10)
            receipts.append(receipt(client: node, at: milliseconds, node: node))
        }
        var faults = crash(of: 1, at: 6_000)
        faults.crashes += crash(of: 2, at: 9_000).crashes
        return diverges(history, faults, receipts)
    }

    @Test("nor a delete whose key each running node has lacked after it")
    func sightedDelete() throws {
        #expect(try losesDelete(reads: [(1, 7_000, false), (2, 7_100, false)]))
        #expect(try losesDelete(reads: [(1, 5_500, false), (2, 7_100, false)]))
        #expect(try !losesDelete(reads: [(1, 5_500, false), (2, 5_600, false)]))
    }

    @Test("nodes that are empty after their own crashes show no delete")
    func emptyNodes() throws {
        #expect(try !losesDelete(reads: [(1, 7_000, false), (2, 7_100, true)]))
        #expect(try !losesDelete(reads: [(1, 7_000, false), (2, 9_500, false), (1, 9_600, true)]))
    }

    @Test("some node must keep the writes that test a fault, whatever follows", arguments: [1, 2])
    func wholeTest(nodeOfKeptWrite: Int) throws {
        let history = try judge(secondAt: 5_000, reads: [Self.first])
        let lost = receipt(at: 5_000, node: 1, test: 7)
        let kept = receipt(client: 2, at: 5_000, node: nodeOfKeptWrite, test: 7)
        #expect(diverges(history, crash(of: 1, at: 5_100), [lost, kept]) == (nodeOfKeptWrite == 1))
    }

    @Test("a command excuses no loss, but may hide a cut between the nodes of two writes")
    func command() throws {
        let faults = FaultTimes(firstCommand: 0)
        #expect(diverges(try judge(reads: [ValueIdentity.absent]), faults))
        #expect(!diverges(try judge(secondAt: 5_000, reads: [Self.first]), faults))
        #expect(diverges(try judge(secondAt: 5_000, by: 0, reads: [Self.first]), faults))
        for node in [0, 1] {
            let receipts = [receipt(client: 0, at: 1_000, node: 0), receipt(client: 0, at: 1_100, node: node)]
            #expect(diverges(try judge(by: 0, reads: [Self.first]), faults, receipts) == (node == 0))
        }
    }

    @Test("reads that find only the values from before the load prove nothing")
    func preloaded() throws {
        let loaded = UInt64(KeyValueSource.loader + 1) << 36 | 1
        for (read, word) in [(loaded, "unknown"), (Self.second, "correct")] {
            #expect(
                try judge(first: loaded, reads: [read]).verdicts(budgetNanoseconds: .seconds(9))[0].verdict.word == word
            )
        }
    }
}
