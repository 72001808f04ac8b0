import Measurement
import ProtocolKit
import Records
import Testing
import Tier
import Workload

@testable import Reporting

/// Draws runs of every family, and holds the text of each sentence against the records and the report's tables.
@Suite("Every claim about drawn records")
struct ClaimPropertyTests {
    private static let seeds: [UInt64] = Array(1...60)

    private struct Kind {
        var family: SystemDescriptor.Family
        var subject: PlannedTrial.Subject
        var mix: String
        var properties: [String]
        var extras: [String]
    }

    private static let kinds = [
        Kind(family: .consensus, subject: .cluster, mix: "put", properties: ["linearizable"], extras: []),
        Kind(
            family: .locks, subject: .cluster, mix: "acquire", properties: ["mutual-exclusion", "fencing"],
            extras: ["lock_overlaps", "stale_writes_refused", "stale_writes_accepted", "hand_over_ns"]),
        Kind(
            family: .locks, subject: .threads, mix: "acquire",
            properties: ["mutual-exclusion", "first-come-first-served"],
            extras: ["overtakes"]),
        Kind(family: .commit, subject: .cluster, mix: "transfer", properties: ["atomic"], extras: ["half_done_ns"]),
        Kind(
            family: .placement, subject: .function, mix: "lookup", properties: ["balance"],
            extras: ["lookup_memory_bytes", "moves_least", "removes_any_node", "takes_weights"]),
    ]

    private static func draw(_ seed: UInt64) throws -> [TrialRecord] {
        var random = SeededGenerator(seed: seed)
        let kind = kinds[Int(seed) % kinds.count]
        let (systems, repetitions) = (1 + random.below(6), 1 + random.below(3))
        let isStruck = kind.subject == .cluster && random.chance(0.3)
        let isOpen = kind.subject == .cluster && random.chance(0.2)
        let isInTurns = !isStruck && !isOpen && random.chance(0.8)
        var records: [TrialRecord] = []
        for system in 0..<systems {
            let (rate, nodes) = (
                Double(100 << random.below(10)), kind.subject == .cluster ? 1 + 2 * random.below(2) : 3
            )
            let role = ["leader", "participant"][random.below(2)]
            for repetition in 1...repetitions {
                var record = TrialRecord.made(
                    "sys\(system)", rate: (rate * (0.9 + 0.2 * random.unitInterval())).rounded(), family: kind.family,
                    subject: kind.subject, nodes: nodes, mix: kind.mix, proving: kind.properties
                ) { plan in
                    plan.repetition = repetition
                    if isOpen { plan.arrival = .poisson(perSecond: 1_000) }
                }
                for extra in kind.extras { record.setExtra(extra, Double(random.below(2))) }
                if kind.subject == .function {
                    record.setExtra("lookup_ns", 1e9 / Double(record.operations[0].completed))
                }
                if isInTurns { record = record.inTurns([0.98, 1.02, 1], firstTrial: repetition) }
                if isStruck {
                    record = try record.struck(
                        "kill 0", as: "kill 0", role: role, outage: random.below(UInt64(400_000_000)))
                    if random.chance(0.15) { record.faults[0].failure = "it was gone" }
                }
                records.append(spoilt(record, &random))
            }
        }
        return records
    }

    private static func spoilt(_ record: TrialRecord, _ random: inout SeededGenerator) -> TrialRecord {
        switch random.below(20) {
        case 0: return record.violated
        case 1: return record.judged(.unknown(reason: "no evidence"))
        case 2: return record.with { $0.validity.refuse(.errors, "many") }
        case 3: return record.with { $0.validity.refuse(.noisyHost, "busy") }
        case 4, 5:
            var unserved = LatencyHistogram()
            unserved.record(777_000_000, count: record.operations[0].completed / 10)
            return record.with { $0.operations[0].unserved = unserved }
        default: return record
        }
    }

    private static func tables(in blocks: [Block]) -> [Table] {
        blocks.flatMap { block -> [Table] in
            switch block {
            case .table(let table): [table]
            case .section(let section): tables(in: section.blocks)
            default: []
            }
        }
    }

    @Test(
        "every figure is in its system's row of a table, with the same bound", .slow,
        arguments: Tier.sample(20, of: Array(seeds)))
    func figures(seed: UInt64) throws {
        let records = try Self.draw(seed)
        let rows = Self.tables(in: RunDocument.document(of: records.results).blocks).flatMap(\.rows)
        #expect(!records.sentences.isEmpty)
        for sentence in records.sentences {
            for match in sentence.matches(of: /(at least )?([\d.,]+ (?:ns|µs|ms|s|B|k\/s|\/s))\b(?: with (sys\d))?/) {
                let text = (match.1 == nil ? "" : "≥ ") + match.2
                let own = rows.filter { row in match.3.map { row[0].text.hasPrefix($0) } ?? true }
                // Several bounds are stated by the least of them.
                let candidates = match.1 == nil ? own : rows
                #expect(candidates.joined().contains { $0.text.hasPrefix(text) }, "\(text) in: \(sentence)")
            }
        }
    }

    @Test("a winner ran in turns, is sound, and has the highest throughput of the sound rows", .slow, arguments: seeds)
    func winners(seed: UInt64) throws {
        let records = try Self.draw(seed)
        func isSound(_ name: String) -> Bool {
            records.filter { $0.plan.variant == name }
                .allSatisfy { !$0.verdict.isViolated && !$0.validity.refusals.contains(.errors) }
        }
        func rates(_ name: String) -> [UInt64] {
            records.filter { $0.plan.variant == name }.map { $0.operations[0].completed }
        }
        for sentence in records.sentences where sentence.contains("fastest") {
            let winner = String(try #require(sentence.firstMatch(of: /sys\d/)).0)
            #expect(records.allSatisfy { $0.blocks != nil } && isSound(winner), "\(sentence)")
            for name in records.map(\.plan.variant).uniqued() where name != winner && !sentence.hasPrefix("Of the") {
                let isSlower = rates(name).reduce(0, +) < rates(winner).reduce(0, +)
                #expect(
                    isSound(name) ? isSlower : sentence.contains(/Not ranked: .*/) && sentence.contains(name),
                    "\(sentence)")
            }
            let sizes = Set(records.map(\.plan.nodes))
            #expect(sizes.count == 1 || sentence.contains(/sys\d \(\d nodes?/), "\(sentence)")
        }
    }

    @Test("a fault is described only where it happened, with the role that it hit", arguments: seeds)
    func faults(seed: UInt64) throws {
        let records = try Self.draw(seed)
        for sentence in FaultEffects.sentences(for: records).map(\.text) where sentence.hasPrefix("After") {
            let named = records.filter { sentence.contains($0.plan.variant) }
            #expect(
                named.allSatisfy { $0.faults[0].failure == nil && sentence.contains($0.faults[0].role ?? "?") },
                "\(sentence)")
            if sentence.contains(/(is|are) correct/) {
                #expect(named.allSatisfy { $0.verdict.isCorrect }, "\(sentence)")
            }
        }
    }

    @Test("a promise is called kept only if every repetition has proved it", arguments: seeds)
    func kept(seed: UInt64) throws {
        let records = try Self.draw(seed)
        for sentence in records.sentences {
            let named = records.filter { sentence.contains($0.plan.variant) }
            if sentence.contains("order of arrival") { #expect(named.allSatisfy { $0.extra("overtakes") == 0 }) }
            if sentence.contains(" lease") { #expect(named.allSatisfy { $0.verdict.isCorrect }, "\(sentence)") }
            if sentence.contains("tokens stopped") {
                #expect(named.allSatisfy { $0.extra("stale_writes_accepted") == 0 })
            }
        }
    }

    @Test("the drawn runs make every kind of claim", .slow)
    func coverage() throws {
        let text = try Self.seeds.flatMap { try Self.draw($0).sentences }.joined(separator: "\n")
        for words in [
            "fastest", "No winner is", "Not ranked", "at least", "After the leader", "order of arrival", " lease",
        ] {
            #expect(text.contains(words), "\(words)")
        }
    }
}
