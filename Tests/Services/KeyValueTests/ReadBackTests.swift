import ByteCoding
import ProtocolKit
import Testing
import Tier
import Verification
import Workload

@testable import KeyValue

@Suite("Reading back what a load has written")
struct ReadBackTests {
    /// Judges 5,000 writes to a million keys, of which number 3,000 fails, and then the final reads.
    ///
    /// - Parameter keep: gives what the store keeps of a write.
    private func verdict(sizes: String = "256", keep: (_ number: Int, Bytes) -> Bytes?) throws -> Verdict {
        var options = WorkloadOptions(mix: try OperationMix(parsing: "put"))
        (options.keyCount, options.valueSize) = (1_000_000, try SizeDistribution(parsing: sizes))
        var (source, judge) = (KeyValueSource(user: 0, users: 1, options: options), KeyValueJudge(options: options))
        var (store, now) = ([Bytes: Bytes](), UInt64(0))
        func record(_ note: KeyValueNote, _ completion: Completion<KeyValueResponse>) {
            now += 2
            judge.record(client: 0, user: 0, note: note, completion: completion, sent: now, received: now + 1)
            _ = source.followUp(note, completion)
        }
        for number in 0..<5_000 {
            guard case (.put(let key, let value), let note) = source.nextNoted() else { continue }
            if number != 3_000 { store[key] = keep(number, value) }
            record(note, number == 3_000 ? .failed(.unreachable) : .answered(.done))
        }
        #expect(source.finalReads.count <= 80)
        for case .get(let key) in source.finalReads {
            record(KeyValueService.note(of: .get(key: key)), .answered(store[key].map { .value($0) } ?? .absent))
        }
        return judge.verdicts(budgetNanoseconds: .seconds(600))[0].verdict
    }

    @Test("after faults, each written key beyond the first 1,000 is read, up to a bound")
    func furtherReads() throws {
        var options = WorkloadOptions(mix: try OperationMix(parsing: "get=1,put=1"))
        options.keyCount = 5_000
        var source = KeyValueSource(user: 0, users: 1, options: options)
        var judge = KeyValueJudge(options: options)
        var written: Set<KeyValueCommand> = []
        for _ in 0..<400 {
            let (command, note) = source.nextNoted()
            if case .put(let key, _) = command { written.insert(.get(key: key)) }
            judge.record(client: 0, user: 0, note: note, completion: .indeterminate(.timedOut), sent: 1, received: 2)
        }
        written.subtract(KeyValueSource.epilogue(options: options))
        #expect(written.count > 100)
        let reads = { KeyValueSource.furtherReads(of: { judge.writtenKeys }, most: $0, options: options) }
        #expect(Set(reads(5_000)) == written)
        #expect(reads(50).count == 50 && written.isSuperset(of: reads(50)))
        #expect(
            LeanSource.furtherReads(of: { judge.writtenKeys }, most: 5_000, options: options).count == written.count)
        let all = KeyValueSource.furtherReads(of: { nil }, most: 5_000, options: options)
        #expect(all.count == 4_000 && written.isSubset(of: all))
    }

    @Test("a value that has lost some of its padding is a violation", .slow, arguments: ["256", "20..300"])
    func truncated(sizes: String) throws {
        #expect(try verdict(sizes: sizes) { $1 } == .correct)
        #expect(try verdict(sizes: sizes) { $1[0..<$1.count - 1] }.isViolated)
    }

    @Test(
        "the loss of the last write, of the last before a failure, or of a thirtieth of the run is a violation", .slow,
        arguments: [4_999...4_999, 2_999...2_999, 1_000...1_166])
    func lost(writes: ClosedRange<Int>) throws {
        #expect(try verdict { writes.contains($0) ? nil : $1 }.isViolated)
    }
}
