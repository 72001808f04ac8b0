import Testing
import Tier
import Verification
import Workload

/// A history that is judged in pieces gets the verdict that it gets as a whole.
@Suite("Linearizability in pieces")
struct LinearizabilityPiecesTests {
    typealias Operation = KeyValueOperation

    static let mixes: [[Operation.Kind]] = [
        [.get, .put], [.put], [.get, .put, .compareAndSet], [.get, .put, .delete], [.get, .increment],
        [.get, .put, .compareAndSet, .delete], [.get, .append],
    ]

    @Test(
        "random histories get the same verdict in pieces as whole", .slow, arguments: Tier.sample(3, of: mixes),
        [true, false])
    func same(kinds: [Operation.Kind], hasDistinctValues: Bool) {
        var verdicts: [String: Int] = [:]
        var (kept, cuts) = (0, 0)
        for seed in 0..<400 as Range<UInt64> {
            var random = CutHistory(seed: seed, kinds: kinds, hasDistinctValues: hasDistinctValues)
            let all = random.drawn()
            let whole = LinearizabilityChecker.check(history: all)
            var pieces = LinearizabilityPieces()
            var held: [Operation] = []
            for cut in 1...CutHistory.pieces {
                held += all.filter { $0.invokedNanoseconds / CutHistory.length == UInt64(cut - 1) }
                if cut == CutHistory.pieces { break }
                held = pieces.settle(held)
                (kept, cuts) = (kept + held.count, cuts + 1)
            }
            let verdict = pieces.verdict(on: held)
            #expect(verdict.word == whole.word, "seed \(seed): \(verdict) \(whole) \(all)")
            verdicts[whole.word, default: 0] += 1
        }
        #expect(verdicts["correct"] ?? 0 > 50 && verdicts["violated"] ?? 0 > 25, "\(verdicts)")
        #expect(kept < 10 * cuts, "\(kept) kept at \(cuts) cuts")
    }

    @Test("a cut keeps one write for each key that holds something")
    func kept() {
        var pieces = LinearizabilityPieces()
        let history: [Operation] = (0..<1000 as Range<UInt64>).flatMap { number -> [Operation] in
            let key = UInt32(number % 4)
            return [
                .put(key, number + 1, by: 0, (10 * number, 10 * number + 3)),
                .get(key, returning: number + 1, by: 1, (10 * number + 5, 10 * number + 8)),
            ]
        }
        let deletion: [Operation] = [
            .delete(3, removed: true, by: 0, (20_000, 20_001)), .get(3, returning: 0, by: 0, (20_002, 20_003)),
        ]
        let kept = pieces.settle(history + deletion)
        #expect(kept.map(\.key) == [0, 1, 2])
        #expect(kept.map(\.argument) == [997, 998, 999])
        #expect(pieces.verdict(on: kept) == .correct)
        // A value of an earlier piece, and one that was deleted in it.
        for (key, value) in [(UInt32(1), UInt64(994)), (3, 1000)] {
            let stale = Operation.get(key, returning: value, by: 1, (30_000, 30_001))
            #expect(pieces.verdict(on: kept + [stale]).isViolated)
            var more = pieces
            #expect(more.settle(kept + [stale]).isEmpty)
            #expect(more.verdict(on: []).isViolated, "a violation is never forgotten")
        }
    }

    @Test("a write without an answer may take effect after the cut, but once only")
    func unanswered() {
        let first: [Operation] = [
            .put(0, 1, by: 0, (0, 1)), .put(0, 2, .indeterminate, by: 1, (2, 0)), .get(0, returning: 1, by: 0, (5, 6)),
        ]
        var pieces = LinearizabilityPieces()
        var kept = pieces.settle(first)
        #expect(kept.count == 2)
        let seen = [Operation.get(0, returning: 2, by: 0, (10, 11))]
        #expect(pieces.verdict(on: kept + seen) == .correct)
        kept = pieces.settle(kept + seen)
        #expect(kept.count == 1)
        let later: [Operation] = [.put(0, 3, by: 0, (20, 21)), .get(0, returning: 2, by: 0, (22, 23))]
        #expect(pieces.verdict(on: kept + later).isViolated)
    }

    @Test("a key that wasn't read is kept as it is")
    func unread() {
        let history: [Operation] = [.put(0, 1, by: 0, (0, 9)), .put(0, 2, by: 1, (0, 9)), .put(0, 3, by: 1, (10, 11))]
        var pieces = LinearizabilityPieces()
        #expect(pieces.settle(history) == history)
        let read = Operation.get(0, returning: 3, by: 0, (15, 20))
        // A read that overlaps another operation doesn't count as the last read.
        let late = Operation.put(0, 4, by: 1, (18, 30))
        #expect(pieces.settle(history + [read, late]).count == 5)
    }
}

/// Random histories of a real store in pieces: each ends with reads of all keys, while nothing else is under way.
/// Operations without an answer take effect at any later time, in a later piece perhaps, or never. Some answers are
/// then corrupted.
struct CutHistory {
    static let pieces = 4
    static let length: UInt64 = 1000
    private static let keys = 2

    private enum Step {
        case start(Operation.Kind)
        case late(KeyValueOperation)
        case pin
    }

    private typealias Operation = KeyValueOperation
    private var generator: SeededGenerator
    private let kinds: [KeyValueOperation.Kind]
    private let hasDistinctValues: Bool
    private var nextValue: UInt64 = 1
    private var states = Array(repeating: ValueIdentity.absent, count: keys)
    private var history: [KeyValueOperation] = []

    init(seed: UInt64, kinds: [KeyValueOperation.Kind], hasDistinctValues: Bool) {
        generator = SeededGenerator(seed: seed)
        self.kinds = kinds
        self.hasDistinctValues = hasDistinctValues
    }

    mutating func drawn() -> [KeyValueOperation] {
        var steps: [(time: UInt64, key: Int, step: Step)] = []
        for piece in 0..<UInt64(Self.pieces) {
            for _ in 0..<(3 + generator.below(8)) {
                let time = piece * Self.length + 50 + generator.below(600 as UInt64)
                steps.append((time, generator.below(Self.keys), .start(kinds[generator.below(kinds.count)])))
            }
            for key in 0..<Self.keys { steps.append((piece * Self.length + 800, key, .pin)) }
        }
        while !steps.isEmpty {
            let next = steps.indices.min { (steps[$0].time, $0) < (steps[$1].time, $1) } ?? 0
            let (time, key, step) = steps.remove(at: next)
            switch step {
            case .pin: history.append(.get(UInt32(key), returning: states[key], by: 9, (time, time + 5)))
            case .late(let operation): states[key] = Self.state(states[key], after: operation)
            case .start(let kind):
                let lost = start(kind, key, at: time)
                if let lost, generator.chance(0.6) {
                    let delay = generator.below(2 * Self.length)
                    steps.append((time + delay, key, .late(lost)))
                }
            }
        }
        if generator.chance(0.6) { spoil() }
        generator.shuffle(&history)
        return history
    }

    private mutating func value() -> UInt64 {
        nextValue += 1
        return hasDistinctValues ? nextValue : 1 + generator.below(3 as UInt64)
    }

    /// Adds an operation that takes effect at `time`. If it is lost instead, returns it without applying it.
    private mutating func start(_ kind: Operation.Kind, _ key: Int, at time: UInt64) -> KeyValueOperation? {
        let span: Operation.Span = (time - generator.below(50 as UInt64), time + generator.below(50 as UInt64))
        let number = UInt32(key)
        let client = UInt16(generator.below(5))
        let isLost = kind != .get && generator.chance(0.15)
        let outcome = isLost ? Operation.Outcome.indeterminate : .ok
        let before = states[key]
        let operation: Operation
        switch kind {
        case .get: operation = .get(number, returning: before, by: client, span)
        case .delete:
            operation = .delete(number, removed: isLost ? nil : before != 0, outcome, by: client, span)
        case .compareAndSet:
            let expected = generator.chance(0.7) ? before : value()
            let isMet = expected == before
            operation = .compareAndSet(
                number, from: expected, to: value(), isLost ? .indeterminate : isMet ? .ok : .mismatch, by: client, span
            )
        case .increment:
            let sum = (ValueIdentity.integerValue(before) ?? 0) + 1
            operation = .increment(number, adding: 1, returning: isLost ? nil : sum, outcome, by: client, span)
        case .append:
            let count = ValueIdentity.pieceCount(before) + 1
            operation = .append(number, value(), count: isLost ? nil : count, outcome, by: client, span)
        default: operation = .put(number, value(), outcome, by: client, span)
        }
        history.append(operation)
        if isLost { return operation }
        states[key] = Self.state(before, after: operation)
        return nil
    }

    private static func state(_ state: UInt64, after operation: KeyValueOperation) -> UInt64 {
        switch operation.kind {
        case .get: state
        case .put, .concatenate: operation.argument
        case .delete: ValueIdentity.absent
        case .compareAndSet: operation.outcome != .mismatch && state == operation.result ? operation.argument : state
        case .increment: ValueIdentity.integer((ValueIdentity.integerValue(state) ?? 0) + 1)
        case .append: ValueIdentity.appending(operation.argument, to: state)
        }
    }

    /// Gives an operation the answer of another of its kind, or calls a lost write a success.
    private mutating func spoil() {
        for _ in 0..<(1 + generator.below(2)) {
            let reads = history.indices.filter { history[$0].kind == .get }
            let index = generator.chance(0.6) ? reads[generator.below(reads.count)] : generator.below(history.count)
            let alike = history.filter {
                $0.kind == history[index].kind && $0.key == history[index].key && $0.hasReturned
            }
            if history[index].hasReturned, !alike.isEmpty, history[index].kind != .compareAndSet {
                history[index].result = alike[generator.below(alike.count)].result
            } else if history[index].kind == .put {
                history[index].outcome = .ok
                history[index].returnedNanoseconds = history[index].invokedNanoseconds + 5
            }
        }
    }
}
