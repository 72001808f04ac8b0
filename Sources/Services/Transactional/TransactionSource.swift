import ProtocolKit
import Workload

/// A user that runs one transaction after the other.
public struct TransactionSource: OperationSource {
    private static let longSteps = 16
    private static let largestAmount = 100
    /// The keys that one scan reads.
    private static let scanLength = 32
    /// The keys of each space that are read after a run.
    private static let mostFinalReads = 256

    private struct Space {
        var first: Int64
        var count: Int
        var sampler: KeySampler
    }

    private let mix: OperationMix
    private let kinds: [TransactionKind]
    private let shape: TransactionShape
    private var spaces: [Space?]
    private var random: SeededGenerator
    private var origin: (user: Int, serial: Int)

    /// The source of one user.
    ///
    /// - Precondition: the mix and the key distribution are valid, which the plan has checked.
    public init(user: Int, users: Int, options: WorkloadOptions) {
        (mix, shape, origin) = (options.mix, options.transaction ?? TransactionShape(), (user, 0))
        kinds = options.mix.kinds.compactMap(TransactionKind.init)
        precondition(kinds.count == options.mix.kinds.count, "'\(options.mix)' has other operations than transactions")
        random = SeededGenerator(seed: options.seed).split(UInt64(user))
        let used = KeySpace.all(in: options)
        spaces = KeySpace.allCases.map { space in
            guard used.contains(space) else { return nil }
            let count = space.count(in: options)
            do {
                let sampler = try KeySampler(options.keys, keyCount: count, clientIndex: user, clientCount: users)
                return Space(first: space.firstKey(in: options), count: count, sampler: sampler)
            } catch {
                preconditionFailure("keys can't be chosen: \(error)")
            }
        }
    }

    /// The next transaction.
    public mutating func next() -> TransactionPlan {
        let kind = kinds[mix.next(&random)]
        let place = Int(KeySpace(kind).rawValue)
        guard var space = spaces[place].take() else { preconditionFailure("each kind of the mix has its keys") }
        defer { spaces[place] = space }
        origin.serial += 1
        let steps = steps(of: kind, in: &space).map { TransactionPlan.Step(action: $0, key: space.first + Int64($1)) }
        let amount = kind == .bank ? Int64(1 + random.below(Self.largestAmount)) : 0
        return TransactionPlan(kind: kind, steps: steps, origin: origin, amount: amount)
    }

    private mutating func steps(of kind: TransactionKind, in space: inout Space) -> [(TransactionPlan.Action, Int)] {
        let first = space.sampler.next(&random)
        let partition = first % TransactionService.partitions
        switch kind {
        case .writeSkew: return [(.read, first), (.read, first ^ 1), (.append, first ^ random.below(2))]
        case .bankAudit: return (0..<TransactionService.partitions).map { (.read, first - partition + $0) }
        case .bank:
            let goesUp = partition == 0 || (partition < TransactionService.partitions - 1 && random.chance(0.5))
            let second = goesUp ? first + 1 : first - 1
            return [(.read, first), (.read, second), (.write, first), (.write, second)]
        case .listAppend, .long, .ycsb:
            let count = kind == .long ? Self.longSteps : shape.steps.lowerBound + random.below(shape.steps.count)
            let crosses = shape.crossPercent.map { random.below(100) < $0 }
            var steps: [(TransactionPlan.Action, Int)] = []
            steps.reserveCapacity(2 * count)
            for place in 0..<count {
                var index = place == 0 ? first : space.sampler.next(&random)
                // Neighbouring partitions are at different shards in every cluster that has several.
                if let crosses {
                    index = Self.move(index, to: crosses && place == 1 ? partition ^ 1 : partition, space)
                }
                let reads = random.below(100) < shape.readPercent
                if reads || kind == .ycsb { steps.append((.read, index)) }
                if !reads { steps.append((kind == .ycsb ? .write : .append, index)) }
            }
            return steps
        }
    }

    /// The key near `index` that is in a partition; `index` itself if the partition has none.
    private static func move(_ index: Int, to partition: Int, _ space: Space) -> Int {
        let near = index - index % TransactionService.partitions + partition
        return near < space.count
            ? near : near >= TransactionService.partitions ? near - TransactionService.partitions : index
    }

    /// Returns nil, because an operation is a whole transaction.
    public mutating func followUp(
        _ operation: TransactionPlan, _ completion: Completion<TransactionResult>
    ) -> (operation: TransactionPlan, delayNanoseconds: UInt64)? { nil }

    /// Nothing: lists begin empty, and an account that was never written has its opening balance.
    public static func prologue(options: WorkloadOptions) -> [TransactionPlan] { [] }

    /// Reads every key.
    public static func pins(options: WorkloadOptions) -> [TransactionPlan] { scans(of: .max, options) }

    /// Reads the first keys of each space, and those beyond them that the first user's first transactions write.
    public static func epilogue(options: WorkloadOptions) -> [TransactionPlan] {
        var written: [KeySpace: Set<Int64>] = [:]
        var source = TransactionSource(user: 0, users: 1, options: options)
        for _ in 0..<(options.keyCount > mostFinalReads ? mostFinalReads : 0) {
            let plan = source.next()
            let space = KeySpace(plan.kind)
            for step in plan.steps where step.action != .read && written[space, default: []].count < mostFinalReads {
                // An audit reads whole branches.
                let unit = Int64(space == .account ? TransactionService.partitions : 1)
                let first = step.key / unit * unit
                guard first - space.firstKey(in: options) >= mostFinalReads else { continue }
                written[space, default: []].formUnion(first..<first + unit)
            }
        }
        return scans(of: mostFinalReads, options)
            + KeySpace.allCases.flatMap { scans(of: written[$0]?.sorted() ?? [], in: $0) }
    }

    private static func scans(of most: Int, _ options: WorkloadOptions) -> [TransactionPlan] {
        KeySpace.all(in: options).flatMap { space in
            let first = space.firstKey(in: options)
            return scans(of: Array(first..<first + Int64(min(most, space.count(in: options)))), in: space)
        }
    }

    private static func scans(of keys: [Int64], in space: KeySpace) -> [TransactionPlan] {
        let kind: TransactionKind = space == .list ? .listAppend : space == .register ? .ycsb : .bankAudit
        return stride(from: 0, to: keys.count, by: scanLength).map { start in
            let steps = keys[start...].prefix(scanLength).map { TransactionPlan.Step(action: .read, key: $0) }
            return TransactionPlan(kind: kind, steps: steps, isScan: true)
        }
    }
}

extension TransactionSource: KeyReadingSource {
    package static func furtherReads(of written: () -> Set<Int64>?, most: Int, options: WorkloadOptions)
        -> [TransactionPlan]
    {
        guard options.keyCount > mostFinalReads else { return [] }
        let written = written()
        return KeySpace.all(in: options).flatMap { space in
            // An audit reads whole branches.
            let size = space == .account ? TransactionService.partitions : 1
            let first = Int(space.firstKey(in: options))
            let unread = (first + mostFinalReads) / size..<(first + space.count(in: options)) / size
            let units = written.map { Set($0.map { Int($0) / size }).filter(unread.contains).sorted() }
            let sample = units?.evenSample(of: most / size) ?? unread.evenSample(of: most / size)
            return scans(of: sample.flatMap { Int64($0 * size)..<Int64(($0 + 1) * size) }, in: space)
        }
    }
}

extension TransactionSource: RewritingSource {
    private static let mostRewrites = 1_000

    package static func readsBack(options: WorkloadOptions) -> [TransactionPlan] {
        rewrittenKeys(options).flatMap { space, keys in keys.map { read(of: $0, in: space) } }
    }

    /// As a scan it would replace the final read, and hide the writes that the servers have lost.
    static func read(of key: Int64, in space: KeySpace) -> TransactionPlan {
        // An audit reads a whole branch.
        let unit = Int64(space == .account ? TransactionService.partitions : 1)
        let scan = scans(of: Array(key / unit * unit..<key / unit * unit + unit), in: space)[0]
        return TransactionPlan(kind: scan.kind, steps: scan.steps, isLastCheck: true)
    }

    package static func rewrite(at place: Int, serial: Int, users: Int, options: WorkloadOptions) -> TransactionPlan {
        var place = place
        for (space, keys) in rewrittenKeys(options) {
            guard place < keys.count else {
                place -= keys.count
                continue
            }
            var plan = rewrite(of: keys.lowerBound + Int64(place), in: space)
            plan.origin = (users, serial)
            plan.isLastCheck = true
            return plan
        }
        preconditionFailure("each place has its read")
    }

    package static func showsRewrite(_ result: any Sendable, users: Int) -> Bool {
        let answers = (result as? TransactionResult)?.answers ?? []
        // An audit reads several accounts, and each has been written. An account's second element is no mark.
        let hasMarks = { (answer: StoredValue) in
            let marks = answer.isIntactAccount ? answer.elements.prefix(1) : answer.elements[...]
            return marks.contains { WriteMark($0).user == users }
        }
        return !answers.isEmpty && answers.allSatisfy(hasMarks)
    }

    static func writtenSpaces(_ options: WorkloadOptions) -> [KeySpace] {
        let kinds = options.mix.kinds.compactMap(TransactionKind.init)
        let readsOnly = (options.transaction ?? TransactionShape()).readPercent == 100
        let writing = kinds.filter { $0 == .bank || $0 == .writeSkew || ($0 != .bankAudit && !readsOnly) }
        return KeySpace.allCases.filter(writing.map(KeySpace.init).contains)
    }

    private static func rewrittenKeys(_ options: WorkloadOptions) -> [(KeySpace, Range<Int64>)] {
        writtenSpaces(options).map { space in
            let first = space.firstKey(in: options)
            var limited = options
            limited.keyCount = min(options.keyCount, mostRewrites)
            return (space, first..<first + Int64(space.count(in: limited)))
        }
    }

    static func rewrite(of key: Int64, in space: KeySpace) -> TransactionPlan {
        let read = TransactionPlan.Step(action: .read, key: key)
        let write = TransactionPlan.Step(action: .write, key: key)
        switch space {
        case .list: return TransactionPlan(kind: .listAppend, steps: [.init(action: .append, key: key)])
        case .register: return TransactionPlan(kind: .ycsb, steps: [read, write])
        case .account:
            let steps = [read, .init(action: .read, key: key ^ 1), write, .init(action: .write, key: key ^ 1)]
            return TransactionPlan(kind: .bank, steps: steps)
        }
    }
}
