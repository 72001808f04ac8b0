import LoopbackRuntime
import Measurement
import ProtocolKit
import Records

/// The clients that send the second tries. They are confined to the load's loop.
///
/// The load's own clients may be too few for a race, or all use one node. A new client first sends a read, and is left
/// out unless that is answered: a write that waits on a silent connection could happen after the run.
final class RivalClients {
    private static let patience = UInt64.seconds(30)
    private static let pause = UInt64.milliseconds(250)

    let driver: any Driver
    let answerSource: AnswerSource
    private let loop: EventLoop
    private let numbers: Range<Int>
    private let nodes: Int
    private var answered: Set<Int> = []
    private var awaited = 0
    private var lastID: UInt64 = 0
    /// The clients that have answered, in the order in which they send.
    private var order: [Int] = []
    private var isStopped = false

    /// They follow the numbers of the load's clients, and each node has the same even count.
    static func numbers(in plan: PlannedTrial) -> Range<Int> {
        let round = 2 * nodes(in: plan)
        let wanted = min(max(8, plan.clients), 32)
        return plan.clients..<plan.clients + (wanted + round - 1) / round * round
    }

    static func nodes(in plan: PlannedTrial) -> Int {
        max(1, plan.connect.isEmpty ? plan.nodes : plan.connect.count)
    }

    /// Any four clients in a row have two at one node, and one at another. The first comes twice.
    ///
    /// A lock may exclude only within one node, only between nodes, or only between connections.
    static func order(of clients: Set<Int>, nodes: Int) -> [Int] {
        let paired = clients.sorted { ($0 / (2 * nodes), $0 % nodes, $0) < ($1 / (2 * nodes), $1 % nodes, $1) }
        return paired.prefix(1) + paired
    }

    /// Whether there are two clients, and these began at two nodes if the system has several.
    static func canRace(_ clients: Set<Int>, nodes: Int) -> Bool {
        clients.count > 1 && Set(clients.map { $0 % nodes }).count >= min(2, nodes)
    }

    init(of plan: PlannedTrial, on loop: EventLoop, makeDriver: (Range<Int>) throws -> any Driver) throws {
        self.loop = loop
        numbers = Self.numbers(in: plan)
        nodes = Self.nodes(in: plan)
        driver = try makeDriver(numbers)
        answerSource = (driver as? any NodeNamingDriver)?.answerSource ?? AnswerSource()
    }

    /// Repeats the read until half of the clients have an answer and can race, or the patience ends.
    ///
    /// - Parameters:
    ///   - makeRoom: called before each repetition.
    ///   - done: learns whether there are enough clients for a race.
    func connect(with read: any Sendable, makeRoom: @escaping () -> Void, then done: @escaping (Bool) -> Void) {
        let deadline = MonotonicClock.now() + Self.patience
        driver.report { [unowned self] client, _, _, error, now in
            if error == nil { answered.insert(client) }
            awaited -= 1
            guard awaited == 0 else { return }
            let canRace = Self.canRace(answered, nodes: nodes)
            let isOver = (canRace && 2 * answered.count >= numbers.count) || now >= deadline
            order = Self.order(of: answered, nodes: nodes)
            if !isOver { makeRoom() }
            loop.alarms.set(at: isOver ? now : now + Self.pause) { [unowned self] _ in
                guard !isStopped else { return }
                if isOver { done(canRace) } else { askUnanswered(read) }
            }
        }
        askUnanswered(read)
    }

    private func askUnanswered(_ read: any Sendable) {
        for client in 0..<numbers.count where !answered.contains(client) {
            awaited += 1
            lastID += 1
            driver.invoke(client, OperationID(lastID), erased: read, at: MonotonicClock.now())
        }
    }

    /// Hands the `Completion` of each later operation to `handler`.
    func onComplete(_ handler: @escaping (OperationID, _ completion: Any, _ now: UInt64) -> Void) {
        driver.report { _, id, completion, _, now in handler(id, completion, now) }
    }

    /// The number of the client for an operation. It changes with the wave, because a client's node may go down.
    func number(at place: Int, inWave wave: Int) -> Int { numbers.lowerBound + order[(place + wave / 2) % order.count] }

    func send(_ operation: any Sendable, _ id: OperationID, by number: Int, at now: UInt64, after delay: UInt64?) {
        guard let delay else { return driver.invoke(number - numbers.lowerBound, id, erased: operation, at: now) }
        loop.alarms.set(at: now + delay) { [unowned self] due in
            if !isStopped { send(operation, id, by: number, at: due, after: nil) }
        }
    }

    func stop() {
        isStopped = true
        driver.stop()
    }
}
