import ByteCoding
import Isolation
import ProtocolKit
import Testing
import Verification
import Workload

@testable import Transactional
@testable import Transactions

@Suite("The judge and the loads of transactions")
struct TransactionJudgeTests {
    /// Performs a load's transactions one after the other, and tells a judge.
    struct SerialRun {
        let options: WorkloadOptions
        var judge: TransactionJudge
        var source: TransactionSource
        var values: [Int64: StoredValue] = [:]
        var time: UInt64 = 0

        init(_ mix: String, level: IsolationLevel = .strictSerializable, keys: Int = 8, prefix: String? = nil) throws {
            options = WorkloadOptions(mix: try OperationMix(parsing: mix), keyCount: keys, keyPrefix: prefix)
            judge = TransactionJudge(options: options, promise: IsolationPromise(level))
            source = TransactionSource(user: 0, users: 1, options: options)
        }

        mutating func perform(_ plan: TransactionPlan, isAnswered: Bool = true) {
            var result = TransactionResult()
            while let (step, elements) = plan.next(after: result.answers, attempt: 0) {
                if step.action == .write { values[step.key] = nil }
                for element in elements { values[step.key] = values[step.key, default: .init()].appending(element) }
                result.answers.append(values[step.key] ?? StoredValue())
            }
            result.isCommitted = true
            #expect(TransactionService.fits(result, plan))
            var (short, long) = (result, result)
            short.answers = []
            long.answers = Array(repeating: StoredValue(), count: plan.steps.count + 1)
            #expect(!TransactionService.fits(short, plan) && !TransactionService.fits(long, plan))
            time += 10
            // Every record takes the way of one from another host.
            var writer = ByteWriter()
            _ = TransactionJudge.pack(
                plan, isAnswered ? .answered(result) : .indeterminate(.timedOut), options: options, into: &writer)
            var reader = ByteReader(writer.readable)
            do {
                try judge.record(client: 0, user: 0, packed: &reader, sent: time, received: time + 5)
            } catch {
                Issue.record(error)
            }
            #expect(reader.remaining == 0 && !writer.isEmpty)
        }

        mutating func run(_ count: Int) { for _ in 0..<count { perform(source.next()) } }

        mutating func finish() { for plan in TransactionSource.epilogue(options: options) { perform(plan) } }

        mutating func settle() {
            for plan in TransactionSource.pins(options: options) { perform(plan) }
            judge.settle(budgetNanoseconds: .max)
        }

        var verdict: Verdict { .combined(judge.verdicts(budgetNanoseconds: .max).map(\.verdict)) }
    }

    static let mixes = ["list-append=9,long=1,write-skew=5", "ycsb", "bank=9,bank-audit=1"]

    @Test("a whole list shows the appends that got no answers", arguments: [false, true])
    func unansweredAppends(isWhole: Bool) throws {
        var run = try SerialRun("list-append", keys: 1)
        var lists: [Int64: [Int64]] = [:]
        for number in UInt64(0)..<60 {
            let plan = run.source.next()
            var result = TransactionResult()
            while let (step, elements) = plan.next(after: result.answers, attempt: 0) {
                lists[step.key, default: []] += elements
                let list = lists[step.key, default: []]
                if isWhole {
                    result.earlierElements[result.answers.count] = Array(list.dropLast(StoredValue.keptElements))
                }
                let answer = StoredValue(length: list.count, elements: list.suffix(StoredValue.keptElements))
                result.answers.append(try #require(answer))
            }
            result.isCommitted = true
            let completion: Completion<TransactionResult> =
                (10..<50).contains(number) ? .indeterminate(.timedOut) : .answered(result)
            run.judge.record(
                client: 0, user: 0, note: plan, completion: completion, sent: 10 * number, received: 10 * number + 5)
        }
        #expect(isWhole ? run.verdict.isCorrect : run.verdict.reason?.contains("never shown") == true, "\(run.verdict)")
    }

    @Test("a dirty read may show an element at another place only until it has committed", arguments: [UInt64(5), 15])
    func movedElement(sent: UInt64) throws {
        var reads = DirtyReads()
        reads.noteRead(try #require(StoredValue(length: 1, elements: [7])), at: 0, sent: sent)
        reads.noteCommitted(try #require(StoredValue(length: 2, elements: [3, 7])), at: 0, received: 10)
        #expect(reads.hasMovedElement == (sent > 10))
    }

    @Test("a history isn't exported if the file would hide its violation")
    func hiddenViolation() throws {
        var run = try SerialRun("list-append")
        run.run(20)
        _ = try run.judge.jepsenHistory()
        let key = try #require(run.values.keys.min())
        for element in 1...1_000 as ClosedRange<Int64> { run.values[key] = run.values[key]?.appending(element) }
        run.finish()
        #expect(run.verdict.isViolated)
        #expect(throws: JepsenHistory.TooLarge.self) { try run.judge.jepsenHistory() }
    }

    @Test("a history is judged in pieces, and a loss between two pieces is still a violation", arguments: mixes)
    func pieces(mix: String) throws {
        var run = try SerialRun(mix)
        run.run(200)
        let early = run.values
        for _ in 0..<3 {
            run.run(200)
            run.settle()
            #expect(run.judge.heldCount == 0 && run.verdict == .correct)
        }
        run.values = early
        run.run(20)
        #expect(run.verdict.isViolated)
    }

    @Test(
        "the judge keeps a piece whose scans are stale, or that has a transaction without an answer", arguments: mixes)
    func keeps(mix: String) throws {
        var run = try SerialRun(mix, level: .serializable)
        run.run(100)
        var unanswered = run
        let early = run.values
        run.run(100)
        run.values = early
        run.settle()
        #expect(run.judge.heldCount > 0 && run.verdict.isUnknown)
        for _ in 0..<5 { unanswered.perform(unanswered.source.next(), isAnswered: false) }
        unanswered.settle()
        #expect(unanswered.judge.heldCount > 0 && unanswered.verdict == .correct)
    }

    @Test("the renewal of all keys hides no lost write", arguments: mixes, [false, true])
    func renewal(mix: String, isLost: Bool) throws {
        var run = try SerialRun(mix, level: .readCommitted)
        run.run(100)
        if isLost { run.values = [:] }
        let writes = TransactionPlan.writesToFirstKeys(options: run.options)
        for read in writes.flatMap(\.readsBeforeRenewal) { run.perform(read) }
        for (serial, write) in writes.enumerated() {
            run.perform(try #require(write.renewal(serial: serial + 1, users: 1, options: run.options)))
        }
        run.finish()
        #expect(run.verdict.isCorrect == !isLost, "\(run.verdict)")
    }

    @Test("the further reads after faults find the loss of one key among many", arguments: mixes, [false, true])
    func furtherReads(mix: String, isLost: Bool) throws {
        var run = try SerialRun(mix, keys: 1_000_000)
        run.run(400)
        let sampled = Set(TransactionSource.epilogue(options: run.options).flatMap(\.steps).map(\.key))
        let key = try #require(Set(run.values.keys).subtracting(sampled).max())
        if isLost { run.values[key] = nil }
        let written = run.judge.writtenKeys
        for plan in TransactionSource.furtherReads(of: { written }, most: 100_000, options: run.options) {
            run.perform(plan)
        }
        #expect(isLost ? run.verdict.isViolated : run.verdict.isCorrect, "\(run.verdict)")
    }

    @Test(
        "staked transactions show a loss that the load has overwritten", arguments: mixes,
        [false, true])
    func stakes(mix: String, isLost: Bool) throws {
        var run = try SerialRun(mix, prefix: "run:")
        let stakes = (0..<2).flatMap { TransactionSource.stakedWrites($0, options: run.options, with: []) }
        for stake in stakes { run.perform(stake.write) }
        let staked = Array(run.values.keys)
        run.run(200)
        for key in staked where isLost { run.values[key] = nil }
        run.run(200)
        run.finish()
        #expect(run.verdict == .correct)
        for stake in stakes { run.perform(stake.read) }
        #expect(isLost ? run.verdict.isViolated : run.verdict.isCorrect, "\(run.verdict)")
    }

    @Test("a store that keeps no write isn't correct at any level", arguments: mixes, [8, 1_000_000])
    func forgetful(mix: String, keys: Int) throws {
        var honest = try SerialRun(mix, level: .readCommitted, keys: keys)
        var forgetful = honest
        honest.run(100)
        for _ in 0..<100 {
            forgetful.run(1)
            forgetful.values = [:]
        }
        honest.finish()
        forgetful.finish()
        #expect(honest.verdict == .correct)
        // Read committed allows an old state. Only lists on a few keys contradict each other.
        let expected = mix == Self.mixes[0] && keys == 8 ? "violated" : "unknown: reads after the load didn't find"
        #expect("\(forgetful.verdict)".hasPrefix(expected), "\(forgetful.verdict)")
    }

    @Test(
        "a balance or a list's length that was never written is a violation at every level", arguments: [0, 2],
        IsolationLevel.allCases)
    func invented(mix: Int, level: IsolationLevel) throws {
        var run = try SerialRun(Self.mixes[mix], level: level)
        run.run(200)
        run.values = try run.values.mapValues { value in
            var (length, elements) = (value.length, value.elements)
            if mix == 2 { elements[1] += 5 << 16 } else if length > StoredValue.keptElements { length += 10_000 }
            return try #require(StoredValue(length: length, elements: elements))
        }
        run.finish()
        #expect(run.verdict.isViolated && run.judge.figures.contains { $0 == (Anomaly.garbageRead.figureName, 1) })
    }

    @Test("a run in which nothing committed proves nothing, and claims no anomaly to be absent")
    func vacuous() throws {
        var run = try SerialRun("list-append")
        run.judge.record(
            client: 0, user: 0, note: run.source.next(), completion: .failed(.timedOut), sent: 0, received: 1)
        run.settle()
        #expect(run.verdict.isUnknown && run.judge.figures.isEmpty)
    }

    @Test("a shape sets the steps, the reads and the transactions that cross shards", arguments: [2, 3, 9])
    func shape(shards: Int) throws {
        var options = WorkloadOptions(mix: try OperationMix(parsing: "list-append"), keyCount: 100)
        options.transaction = try TransactionShape(parsing: "steps=5, reads=0.8, cross=30%")
        var source = TransactionSource(user: 0, users: 1, options: options)
        let plans = (0..<2_000).map { _ in source.next() }
        let partitions = Partitions(nodes: shards + 1)
        #expect(plans.allSatisfy { $0.steps.count == 5 && $0.steps.allSatisfy { $0.key < 100 } })
        #expect((7_800...8_200).contains(plans.flatMap(\.steps).count { $0.action == .read }))
        #expect((520...680).contains(plans.count { Set($0.steps.map { partitions.shard(of: $0.key) }).count > 1 }))
    }

    @Test(
        "a wrong shape is refused",
        arguments: ["", "steps=0", "steps=65", "steps=3..2", "reads=90", "cross=1%,cross=2%", "size=1"])
    func wrongShape(text: String) {
        #expect(throws: WorkloadError.self) { try TransactionShape(parsing: text) }
    }

    @Test("the last reads show each key that drops its last write", arguments: ["bank=1", "ycsb=1", "list-append=1"])
    func droppedLastWrite(mix: String) throws {
        var run = try SerialRun(mix, keys: 2_000)
        let reads = TransactionSource.readsBack(options: run.options)
        for place in reads.indices {
            run.perform(TransactionSource.rewrite(at: place, serial: place + 1, users: 1, options: run.options))
        }
        func allShowRewrites(without dropped: Int64?) -> Bool {
            reads.allSatisfy { read in
                var result = TransactionResult()
                result.answers = read.steps.map {
                    $0.key == dropped ? StoredValue() : run.values[$0.key] ?? StoredValue()
                }
                return TransactionSource.showsRewrite(result, users: 1)
            }
        }
        #expect(allShowRewrites(without: nil))
        for step in reads[0].steps { #expect(!allShowRewrites(without: step.key)) }
    }
}
