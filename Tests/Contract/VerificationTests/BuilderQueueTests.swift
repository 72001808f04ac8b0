import Testing
import Workload

@testable import Verification

@Suite("Reading a history on two threads")
struct BuilderQueueTests {
    /// Events with late fields and unusual forms. A damaged history has an error for the parser or the builder, or both.
    private func history(_ random: inout SeededGenerator) -> [UInt8] {
        var lines = (0..<200).flatMap { number in
            let rest = ":process \(number % 3) :f :write :value [\(random.below(4)) \(number)]"
            let field = random.chance(0.2) ? " :field\(random.below(1 + number / 20)) 1" : ""
            return ["{:type :invoke \(rest)}", "{:type \(random.chance(0.1) ? ":OK" : ":ok") \(rest)\(field)}"]
        }
        for damage in ["{:type :ok :process 9 :f :read}", "{:type ]", "{:process 0}"] where random.chance(0.25) {
            lines[random.below(lines.count)] = damage
        }
        return Array(lines.joined(separator: "\n").utf8)
    }

    private func read(_ text: [UInt8], limit: Int, batchBytes: Int) -> String {
        var (reader, chunks) = (HistoryReader(model: .register, limit: limit), [text])
        reader.batchBytes = batchBytes
        do {
            let history = try reader.read { chunks.popLast() ?? [] }
            return "read \(history.operations) \(history.notes) \(history.names.keys) \([history.obstacle])"
        } catch {
            return "refused \(error)"
        }
    }

    @Test("operations, notes, limits and errors don't depend on the size of a batch")
    func agrees() {
        var (random, outcomes) = (SeededGenerator(seed: 1), Set<Substring>())
        for _ in 0..<60 {
            let (text, limit) = (history(&random), 1 + random.below(600))
            let whole = read(text, limit: limit, batchBytes: 1 << 30)
            outcomes.insert(whole.prefix(4))
            for bytes in [1, 700] { #expect(read(text, limit: limit, batchBytes: bytes) == whole) }
        }
        #expect(outcomes == ["read", "refu"])
    }

    @Test("the first error or limit in the file counts", arguments: [1, 1 << 30])
    func firstCounts(batchBytes: Int) {
        let events = (0..<9).map { "{:type :invoke :process \($0 % 8) :f :read :value nil}" } + ["{:type ]"]
        let text = Array(events.joined(separator: "\n").utf8)
        #expect(read(text, limit: 100, batchBytes: batchBytes).contains("process 0 begins an operation while"))
        #expect(read(text, limit: 3, batchBytes: batchBytes).contains("more than 3 operations"))
    }
}
