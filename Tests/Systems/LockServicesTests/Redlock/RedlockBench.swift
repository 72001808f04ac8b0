import ByteCoding
import Locks
import ProtocolKit

@testable import LockServices
@testable import Redlock

/// Servers and clients of Redlock in virtual time: requests arrive at once, answers after ``latency``.
final class RedlockBench {
    private struct Event {
        var time: UInt64
        var client: Int
        var input: ClientInput<RedlockClient>
    }

    /// One user of a client, with one lock.
    static let lock = UInt32(7)
    static let key: Bytes = "test:lock:7"

    private(set) var now = UInt64.seconds(1_000)
    private(set) var servers: [RedisLockServer]
    private var clients: [RedlockClient]
    private var events: [Event] = []
    private var timers: [UInt64?]
    private var operations = UInt64(0)
    /// The results of operations.
    private(set) var completions: [OperationID: Completion<LockResult>] = [:]
    /// The clients' requests.
    private(set) var requests: [(client: Int, server: Int, request: RedisLockRequest)] = []
    /// Servers that get no requests and send no answers.
    var silent: Set<Int> = []
    /// Servers that refuse every request.
    var forbidding: Set<Int> = []
    /// What the clients get in place of each answer.
    var forged: RedisLockResponse?
    /// The delay of an answer, in nanoseconds.
    var latency = UInt64(0)

    init(_ options: [(String, String)] = [], timeoutMilliseconds: UInt64 = 1_000, mutation: String? = nil) throws {
        let system = try RedlockSystem(options: VariantOptions(options), mutation: mutation)
        let members = (0..<UInt32(5)).map(NodeID.init)
        servers = members.map { system.makeNode($0, members: members) }
        clients = (0..<3).map {
            system.makeClient(
                number: $0, members: members, preferred: members[0],
                timeoutNanoseconds: .milliseconds(timeoutMilliseconds), keyPrefix: "test:")
        }
        timers = clients.map { _ in nil }
        for server in servers.indices { step(server: server, .start(Recovery(incarnation: 1, seed: 1))) }
        for client in clients.indices { step(client, .start(seed: UInt64(client))) }
    }

    private var time: Now { Now(monotonic: now, wall: 1_700_000_000_000_000_000 + now) }

    // MARK: Users

    /// Lets a client's user ask for the lock.
    func acquire(_ client: Int, leaseMilliseconds: UInt32) -> OperationID {
        invoke(client, .acquire(lock: Self.lock, owner: UInt32(client), leaseMilliseconds: leaseMilliseconds))
    }

    /// Lets a client's user release the lock.
    func release(_ client: Int) -> OperationID {
        invoke(client, .release(lock: Self.lock, owner: UInt32(client), token: 0))
    }

    func invoke(_ client: Int, _ operation: LockOperation) -> OperationID {
        operations += 1
        step(client, .invoke(OperationID(operations), operation))
        advance(milliseconds: 0)
        return OperationID(operations)
    }

    /// The grant that an operation got; nil if there is none.
    func grant(_ operation: OperationID) -> LockGrant? {
        if case .answered(.granted(let grant))? = completions[operation] { grant } else { nil }
    }

    /// Whether a release found the lock still held; nil if it wasn't answered.
    func wasHeld(_ operation: OperationID) -> Bool? {
        if case .answered(.released(let wasHeld))? = completions[operation] { wasHeld } else { nil }
    }

    // MARK: Servers

    /// A server's answer to another client.
    func ask(_ server: Int, _ request: RedisLockRequest) -> RedisLockResponse? {
        step(server: server, .request(request, RequestToken(connection: ConnectionID(9), sequence: 0)))
    }

    /// How many servers have the lock's key.
    var keyCount: Int {
        servers.indices.count { ask($0, .get(key: Self.key)) != .absent }
    }

    // MARK: Time

    /// Lets time pass, and handles all events meanwhile.
    func advance(milliseconds: UInt64) {
        let end = now + .milliseconds(milliseconds)
        while let (time, client, input) = next(before: end) {
            now = max(now, time)
            step(client, input)
        }
        now = end
    }

    private func next(before end: UInt64) -> (UInt64, Int, ClientInput<RedlockClient>)? {
        let answer = events.indices.min { events[$0].time < events[$1].time }.flatMap {
            events[$0].time <= end ? $0 : nil
        }
        let client = timers.indices.min { timers[$0] ?? .max < timers[$1] ?? .max }
        if let client, let due = timers[client], due <= end, answer.map({ due < events[$0].time }) ?? true {
            timers[client] = nil
            return (due, client, .timer(TimerID(1)))
        }
        return answer.map { events.remove(at: $0) }.map { ($0.time, $0.client, $0.input) }
    }

    @discardableResult
    private func step(server: Int, _ input: Input<RedisLockServer>) -> RedisLockResponse? {
        var effects = Effects<RedisLockServer>()
        servers[server].step(input, at: time, effects: &effects)
        for case .reply(let response, _, _) in effects.list { return response }
        return nil
    }

    private func step(_ client: Int, _ input: ClientInput<RedlockClient>) {
        var effects = ClientEffects<RedlockClient>()
        clients[client].step(input, at: time, effects: &effects)
        for effect in effects.list {
            switch effect {
            case .request(let request, let id, let node):
                let server = Int(node.rawValue)
                requests.append((client, server, request))
                guard !silent.contains(server),
                    let answer = forbidding.contains(server) ? .failure("NOPERM no permissions") : ask(server, request)
                else { continue }
                // As on a wire, where an error is read as a refusal.
                let read: RedisLockResponse =
                    if case .failure(let line) = answer { .refused(Refusal(errorLine: Bytes(line))) } else { answer }
                events.append(
                    Event(time: now + latency, client: client, input: .response(forged ?? read, to: id, from: node)))
            case .complete(let operation, let completion): completions[operation] = completion
            case .setTimer(_, let due): timers[client] = due
            case .cancelTimer: timers[client] = nil
            }
        }
    }
}
