import ByteCoding
import ProtocolKit
import Testing
import Tier
import Workload

@testable import KeyValue

@Suite("The lean load sends what the key-value load sends")
struct LeanServiceTests {
    private func options(keys: Int, sizes: String) throws -> WorkloadOptions {
        WorkloadOptions(
            mix: try OperationMix(parsing: "get=30,put=30,delete=5,cas=15,increment=10,append=10"), keyCount: keys,
            valueSize: try SizeDistribution(parsing: sizes), keyPrefix: "test:")
    }

    private func wire(_ request: some ClientRequest) -> Bytes {
        var writer = ByteWriter(capacity: 64)
        request.encode(into: &writer)
        return writer.bytes()
    }

    private func expectEqual(_ lean: [LeanCommand], _ plain: [KeyValueCommand]) {
        #expect(!plain.isEmpty && lean.map(wire) == plain.map { wire(KeyValueRequest($0)) })
        #expect(lean.map(LeanService.note) == plain.map(KeyValueService.note))
        #expect(lean.map(LeanService.kind) == plain.map(KeyValueService.kind))
        #expect(lean.map(\.isRead) == plain.map { KeyValueRequest($0).isRead })
    }

    @Test("in its users' operations", .slow, arguments: [7, 1_000_000], ["4", "19", "256", "5000", "16..300"])
    func drawn(keys: Int, sizes: String) throws {
        let options = try options(keys: keys, sizes: sizes)
        var lean = LeanSource(user: 3, users: 8, options: options)
        var plain = KeyValueSource(user: 3, users: 8, options: options)
        for _ in 0..<300 {
            let (own, other) = (lean.nextNoted(), plain.nextNoted())
            expectEqual([own.operation], [other.operation])
            #expect(own.note == other.note)
            let answer = Completion.answered(own.note.kind == .compareAndSet ? KeyValueResponse.integer(1) : .done)
            #expect(lean.followUp(own.note, answer) == nil && plain.followUp(other.note, answer) == nil)
        }
        if keys > KeyValueSource.visitedKeys { expectEqual(lean.finalReads, plain.finalReads) }
    }

    @Test("and neither takes an answer of the wrong type for a value or an acknowledgement")
    func wrongTypes() {
        let answers: [KeyValueResponse] = [.done, .absent, .value("v"), .integer(1), .integer(2)]
        for (command, fitting) in [
            (KeyValueCommand.get(key: "k"), [false, true, true, false, false]),
            (.put(key: "k", value: "v"), [true, false, false, false, false]),
            (.delete(key: "k"), [false, false, false, true, true]),
            (.compareAndSet(key: "k", expected: nil, value: "v"), [false, false, false, true, false]),
            (.compareAndSet(key: "k", expected: "u", value: "v"), [false, false, false, true, false]),
            (.increment(key: "k", by: 1), [false, false, false, true, true]),
            (.append(key: "k", value: "v"), [false, false, false, true, true]),
        ] {
            #expect(answers.map { LeanService.fits($0, LeanCommand(command).note) } == fitting)
            #expect(answers.map { KeyValueService.fits($0, KeyValueNote(command)) } == fitting)
        }
    }

    @Test("before and after a run")
    func scripted() throws {
        let options = try options(keys: 20, sizes: "32")
        expectEqual(LeanSource.prologue(options: options), KeyValueSource.prologue(options: options))
        expectEqual(LeanSource.pins(options: options), KeyValueSource.pins(options: options))
        expectEqual(LeanSource.epilogue(options: options), KeyValueSource.epilogue(options: options))
        let lean = try #require(LeanSource.removals(options: options))
        let plain = try #require(KeyValueSource.removals(options: options))
        expectEqual((0..<lean.count).map(lean.operation), (0..<plain.count).map(plain.operation))
    }
}
