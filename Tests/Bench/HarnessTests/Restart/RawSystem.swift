import ProtocolKit
import RESP
import Verification
import Workload

/// A system whose users send random commands, and read everything before and after restarts.
struct RawSystem<Base: ClusterSystem>: ClusterSystem {
    typealias Node = Base.Node
    typealias Client = RawClient<Node>
    typealias ProvidedService = RawService<Base>

    static var descriptor: SystemDescriptor { Base.descriptor }
    static var invariants: [InvariantCheck<Node>] { [] }
    static func rareOptions(seed: UInt64) -> VariantOptions { Base.rareOptions(seed: seed) }
    static func replicaState(of node: Node) -> ReplicaState? { Base.replicaState(of: node) }

    let base: Base

    init(options: VariantOptions, mutation: String?) throws(OptionError) {
        base = try Base(options: options, mutation: mutation)
    }

    func makeNode(_ id: NodeID, members: [NodeID]) -> Node { base.makeNode(id, members: members) }

    func makeClient(number: Int, members: [NodeID], preferred: NodeID, timeoutNanoseconds: UInt64) -> Client {
        RawClient(members: members, preferred: preferred)
    }

    func costs(nodes: Int) -> [OperationCost] { [] }
}

enum RawService<Base: ClusterSystem>: Service {
    typealias Operation = RawOperation
    typealias Result = RESPValue
    typealias Source = RawSource<Base>
    typealias Judge = RawJudge

    static var name: String { "raw" }
    static var kinds: [String] { ["command"] }
    static var defaultMix: String { "command=100" }
    static func kind(of operation: RawOperation) -> Int { 0 }
}

struct RawSource<Base: ClusterSystem>: OperationSource {
    var commands: RandomCommands

    init(user: Int, users: Int, options: WorkloadOptions) {
        commands = RandomCommands(for: Base.self, seed: options.seed, user: user)
    }

    mutating func next() -> RawOperation { commands.next() }

    mutating func followUp(
        _ note: RawOperation, _ completion: Completion<RESPValue>
    ) -> (operation: RawOperation, delayNanoseconds: UInt64)? { nil }

    static func prologue(options: WorkloadOptions) -> [RawOperation] {
        RandomCommands(for: Base.self, seed: options.seed).preparation.map { RawOperation(action: .command($0)) }
    }

    /// Reads everything, lets all nodes restart, reads it at once, and again after more than a session's life without a
    /// command; then restarts and reads once more.
    static func epilogue(options: WorkloadOptions) -> [RawOperation] {
        let commands = RandomCommands(for: Base.self, seed: options.seed)
        func pause(_ seconds: UInt64) -> RawOperation { RawOperation(action: .pause(.seconds(seconds))) }
        let restart = RawOperation(action: .restart)
        return [pause(3)] + commands.reading(1) + [restart] + commands.reading(2) + [pause(70)] + commands.reading(3)
            + [pause(6), restart] + commands.reading(4)
    }
}

struct RawJudge: HistoryJudge {
    private(set) var readings: [[(operation: RawOperation, answer: RESPValue?)]] = []
    private(set) var count = 0
    /// Commands of the load that may or may not have taken effect.
    private(set) var doubtful = 0

    init(options: WorkloadOptions, promise: ConsistencyModel) {}

    mutating func record(
        client: Int, user: Int, note: RawOperation, completion: Completion<RESPValue>, sent: UInt64, received: UInt64
    ) {
        count += 1
        let answer: RESPValue? = if case .answered(let value) = completion { value } else { nil }
        guard note.reading > 0 else {
            if answer == nil { doubtful += 1 }
            return
        }
        while readings.count < note.reading { readings.append([]) }
        readings[note.reading - 1].append((note, answer))
    }

    func verdicts(budgetNanoseconds: UInt64) -> [JudgedProperty] { [] }
}

extension RandomCommands {
    /// Differences between the first reading and later ones, in words.
    func differences(_ readings: [[(operation: RawOperation, answer: RESPValue?)]]) -> [String] {
        guard let first = readings.first else { return ["nothing was read"] }
        var found: [String] = []
        for (number, reading) in readings.enumerated().dropFirst() {
            if reading.count != first.count { found.append("reading \(number + 1) has \(reading.count) answers") }
            for (before, after) in zip(first, reading) where !isKept(before.answer, after.answer) {
                found.append(
                    "\(before.operation): \(Self.short(before.answer)), in reading \(number + 1) "
                        + Self.short(after.answer))
            }
        }
        return found
    }

    private func isKept(_ before: RESPValue?, _ after: RESPValue?) -> Bool {
        guard let before, let after else { return false }
        guard language == .locks else { return before == after }
        // A lock is granted under a larger token each time.
        guard case .array(let old) = before, case .array(let new) = after, case .integer(let former)? = old.first,
            case .integer(let token)? = new.first
        else { return false }
        return token > former
    }

    private static func short(_ answer: RESPValue?) -> String {
        answer.map { String("\($0)".prefix(120)) } ?? "no answer"
    }
}
