import ByteCoding
import Locks
import ProtocolKit
import Testing

@testable import LockServices

/// Clients of a recipe and their one server. A test decides what is lost, what comes late and how time passes.
struct RecipeBench<System: RecipeSystem> {
    typealias Client = System.Client

    private struct Seat {
        var client: Client
        var timers: [(name: TimerID, deadline: UInt64)] = []
        /// Grows with each connection.
        var connection = UInt64(1)
        /// The requests of the connection that aren't answered.
        var requests: [(sequence: UInt64, id: RequestID)] = []
        var sequence = UInt64(0)
        var losesAnswers = false
        var delaysRequests = false
    }

    private(set) var server: LoneServer<System>
    private var seats: [Seat]
    private var delayed: [(request: System.Node.Request, token: RequestToken)] = []
    private var operationCount = UInt64(0)
    private(set) var completions: [OperationID: Completion<LockResult>] = [:]
    /// Notices that clients were sent.
    private(set) var noticeCount = 0

    init(clients: Int, timeout: UInt64 = .seconds(5), mutation: String? = nil) throws {
        let system = try System(options: VariantOptions(), mutation: mutation)
        server = LoneServer(system)
        seats = (0..<clients).map { number in
            Seat(
                client: system.makeClient(
                    number: number, members: [NodeID(0)], preferred: NodeID(0), timeoutNanoseconds: timeout))
        }
        for client in seats.indices { step(client, .start(seed: 1)) }
    }

    /// The names of all keys in the order of their creation.
    var keys: [Bytes] {
        System.keys(of: server.node).directories.values.joined().sorted { $0.created < $1.created }.map(\.name)
    }

    var sessionCount: Int { System.keys(of: server.node).sessions.count }

    // MARK: Steps of a test

    /// Starts an operation.
    mutating func invoke(_ client: Int, _ operation: System.Client.Operation) -> OperationID {
        operationCount += 1
        let id = OperationID(operationCount)
        step(client, .invoke(id, operation))
        return id
    }

    /// Asks for lock 1.
    mutating func acquire(_ client: Int, lease: UInt32 = 300) -> OperationID {
        invoke(client, .acquire(lock: 1, owner: UInt32(client), leaseMilliseconds: lease))
    }

    /// Releases lock 1.
    mutating func release(_ client: Int, _ grant: OperationID) -> OperationID {
        invoke(client, .release(lock: 1, owner: UInt32(client), token: token(grant) ?? 0))
    }

    /// The token that an acquisition was granted; nil for none.
    func token(_ id: OperationID) -> UInt64? {
        if case .answered(.granted(let grant))? = completions[id] { grant.token } else { nil }
    }

    /// Whether a release was answered with `wasHeld`.
    func isReleased(_ id: OperationID, _ wasHeld: Bool = true) -> Bool {
        if case .answered(.released(wasHeld))? = completions[id] { true } else { false }
    }

    /// Lets time pass for the server and for all clients but a paused one.
    mutating func pass(milliseconds: UInt64, pausing paused: Int? = nil) {
        for _ in 0..<milliseconds / 5 {
            server.pass(milliseconds: 5)
            deliver()
            for client in seats.indices where client != paused {
                while let place = seats[client].timers.firstIndex(where: { $0.deadline <= server.nanoseconds }) {
                    step(client, .timer(seats[client].timers.remove(at: place).name))
                }
            }
        }
    }

    /// From now on a client's requests arrive, and their answers don't.
    mutating func loseAnswers(of client: Int) { seats[client].losesAnswers = true }

    /// From now on a client's requests are held back.
    mutating func delayRequests(of client: Int) { seats[client].delaysRequests = true }

    /// Ends a client's connection; the next one is as good as new.
    ///
    /// - Parameter isNoticed: whether the server knows.
    mutating func cut(_ client: Int, isNoticed: Bool = true) {
        if isNoticed { server.step(.clientGone(connection(client))) }
        seats[client].connection += 1
        seats[client].requests = []
        seats[client].sequence = 0
        (seats[client].losesAnswers, seats[client].delaysRequests) = (false, false)
        step(client, .disconnected(NodeID(0)))
    }

    /// Delivers the delayed requests of former connections.
    mutating func arriveLate() {
        for (request, token) in delayed { server.step(.request(request, token)) }
        delayed = []
        deliver()
    }

    // MARK: Messages

    private func connection(_ client: Int) -> ConnectionID {
        ConnectionID(UInt64(client) << 32 | seats[client].connection)
    }

    private mutating func step(_ client: Int, _ input: ClientInput<Client>) {
        var effects = ClientEffects<Client>()
        seats[client].client.step(input, at: server.now, effects: &effects)
        for effect in effects.list {
            switch effect {
            case .request(let request, let id, _): send(request, id, from: client)
            case .complete(let id, let completion): completions[id] = completion
            case .setTimer(let name, let deadline):
                seats[client].timers.removeAll { $0.name == name }
                seats[client].timers.append((name, deadline))
            case .cancelTimer(let name): seats[client].timers.removeAll { $0.name == name }
            }
        }
        deliver()
    }

    private mutating func send(_ request: System.Node.Request, _ id: RequestID, from client: Int) {
        let token = RequestToken(connection: connection(client), sequence: seats[client].sequence)
        seats[client].requests.append((token.sequence, id))
        seats[client].sequence += 1
        if seats[client].delaysRequests {
            delayed.append((request, token))
        } else {
            server.step(.request(request, token))
        }
    }

    /// Delivers the server's messages, in order.
    private mutating func deliver() {
        while !server.words.isEmpty {
            switch server.words.removeFirst() {
            case .notice(let notice, let connection):
                guard let client = client(at: connection) else { continue }
                noticeCount += 1
                step(client, .notice(notice, from: NodeID(0)))
            case .answer(let response, let token):
                guard let client = client(at: token.connection),
                    let place = seats[client].requests.firstIndex(where: { $0.sequence == token.sequence })
                else { continue }
                let id = seats[client].requests.remove(at: place).id
                step(client, .response(response, to: id, from: NodeID(0)))
            }
        }
    }

    /// The client of a connection; nil if the connection is closed or loses answers.
    private func client(at connection: ConnectionID) -> Int? {
        let client = Int(connection.rawValue >> 32)
        return self.connection(client) == connection && !seats[client].losesAnswers ? client : nil
    }
}

extension RecipeBench: CustomTestStringConvertible {
    var testDescription: String { "\(System.descriptor.name) with \(keys), \(completions)" }
}
