import ProtocolKit
import Replication
import Simulation
import Verification

@testable import Consensus

/// The lease lock replicated by Raft; each user waits until it has held the lock once.
struct LeaseLockSystem: ClusterSystem {
    typealias Node = Raft<LeaseLock>
    typealias ProvidedService = LeaseLockService

    private let options: RaftOptions

    static var descriptor: SystemDescriptor { RaftSystem.descriptor }

    init(options: VariantOptions, mutation: String?) throws(OptionError) {
        self.options = try RaftOptions(options, mutation: mutation, for: Self.descriptor)
    }

    func makeNode(_ id: NodeID, members: [NodeID]) -> Node { Raft(id: id, members: members, options: options) }
    func makeClient(
        number: Int, members: [NodeID], preferred: NodeID, timeoutNanoseconds: UInt64
    ) -> LeaseLockClient {
        LeaseLockClient(number: number, members: members, server: preferred, timeout: timeoutNanoseconds)
    }
    func costs(nodes: Int) -> [OperationCost] { [] }
    func faultModel(nodes: Int) -> FaultModel { FaultModel(tolerated: (nodes - 1) / 2) }
    static func replicaState(of node: Node) -> ReplicaState? { node.replica.state }
    static var invariants: [InvariantCheck<Node>] {
        [
            InvariantCheck(ElectionSafety<LeaseLock>()), InvariantCheck(LogMatching(\Node.replica)),
            InvariantCheck(StateMachineSafety(\Node.replica)),
        ]
    }
}

enum LeaseLockService: Service {
    struct Turn: Sendable {}

    static let name = "leases"
    static let kinds = ["turn"]
    static let defaultMix = "turn=1"
    static func kind(of operation: Turn) -> Int { 0 }

    struct Source: OperationSource {
        init(user: Int, users: Int, options: WorkloadOptions) {}
        mutating func next() -> Turn { Turn() }
        mutating func followUp(
            _ note: Turn, _ completion: Completion<SessionID>
        ) -> (operation: Turn, delayNanoseconds: UInt64)? { nil }
        static func prologue(options: WorkloadOptions) -> [Turn] { [] }
        static func epilogue(options: WorkloadOptions) -> [Turn] { [] }
    }

    struct Judge: HistoryJudge {
        private var sessions: [SessionID] = []
        var count = 0

        init(options: WorkloadOptions, promise: ConsistencyModel) {}
        mutating func record(
            client: Int, user: Int, note: Turn, completion: Completion<SessionID>, sent: UInt64, received: UInt64
        ) {
            count += 1
            if case .answered(let session) = completion { sessions.append(session) }
        }
        func verdicts(budgetNanoseconds: UInt64) -> [JudgedProperty] {
            let isRight = !sessions.isEmpty && Set(sessions).count == sessions.count
            let verdict = isRight ? Verdict.correct : .violated(Counterexample(summary: "\(sessions)"))
            return [JudgedProperty(property: "turns", verdict: verdict, basis: "\(sessions.count) turns")]
        }
    }
}

/// Requests the lock in a new session per turn, then polls until that session holds it.
struct LeaseLockClient: ProtocolClient, Sendable {
    typealias Node = Raft<LeaseLock>
    typealias Operation = LeaseLockService.Turn
    typealias Result = SessionID

    private struct Turn {
        let operation: OperationID
        let session: SessionID
        let deadline: UInt64
        var isQueued = false
    }

    static var takesNotices: Bool { true }
    private static let timer = TimerID(1)
    private let number: Int
    private let members: [NodeID]
    private let timeout: UInt64
    private var server: NodeID
    private var count = UInt64(0)
    private var turns: [Turn] = []

    init(number: Int, members: [NodeID], server: NodeID, timeout: UInt64) {
        self.number = number
        self.members = members
        self.server = server
        self.timeout = timeout
    }

    mutating func step(_ input: ClientInput<Self>, at now: Now, effects: inout ClientEffects<Self>) {
        switch input {
        case .start, .connected: break
        case .invoke(let operation, _):
            count += 1
            let session = SessionID(UInt64(number + 1) << 32 | count)
            turns.append(Turn(operation: operation, session: session, deadline: now.monotonic + timeout))
            ask(turns.count - 1, at: now, &effects)
        case .response(let answer, let request, let node):
            let place = turns.firstIndex { $0.session.rawValue == request.rawValue }
            switch answer {
            case .queued: if let place { turns[place].isQueued = true }
            case .held(let session): end(session, &effects)
            case .refused(.redirect(let other)): server = other
            case .refused: leave(node)
            }
        case .notice(let notice, _): if case .held(let session) = notice { end(session, &effects) }
        case .unreachable(let node), .disconnected(let node): leave(node)
        case .timer:
            for turn in turns where turn.deadline <= now.monotonic {
                effects.complete(turn.operation, .indeterminate(.timedOut))
            }
            turns.removeAll { $0.deadline <= now.monotonic }
            for place in turns.indices { ask(place, at: now, &effects) }
        }
    }

    private mutating func ask(_ place: Int, at now: Now, _ effects: inout ClientEffects<Self>) {
        let request = LeaseLockRequest(turns[place].session, isRead: turns[place].isQueued)
        effects.request(.content(request), id: RequestID(turns[place].session.rawValue), to: server)
        effects.setTimer(Self.timer, at: now.monotonic + .milliseconds(30))
    }

    private mutating func end(_ session: SessionID, _ effects: inout ClientEffects<Self>) {
        guard let place = turns.firstIndex(where: { $0.session == session }) else { return }
        effects.complete(turns.remove(at: place).operation, .answered(session))
    }

    /// Switches servers and requests the lock again, since the earlier requests may have been lost.
    private mutating func leave(_ lost: NodeID) {
        for place in turns.indices { turns[place].isQueued = false }
        guard server == lost, let place = members.firstIndex(of: lost) else { return }
        server = members[(place + 1) % members.count]
    }
}
