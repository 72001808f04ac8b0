import Deployments
import Dispatch
import LoadGeneration
import LoopbackRuntime
import Measurement
import ProtocolKit
import UserText

/// Asks servers from outside the load, and waits for the answer. It uses the drivers' own clients, on a loop of its own.
final class Control: Sendable {
    private let hub: ClientHub
    /// The servers in messages.
    private let names: [String]
    let isCancelled: @Sendable () -> Bool
    /// Counts what is deleted through this control.
    let progress: RemovalProgress
    private let clients = KeptClients()

    init(
        names: [String], progress: RemovalProgress = RemovalProgress { _ in },
        isCancelled: @escaping @Sendable () -> Bool
    ) throws {
        let loop = try EventLoop(label: "coordbench.control")
        hub = loop.queue.sync { ClientHub(loop, timeoutNanoseconds: .seconds(10)) }
        (self.names, self.progress, self.isCancelled) = (names, progress, isCancelled)
    }

    deinit {
        hub.loop.queue.sync {
            hub.stop()
            clients.byName = [:]
            hub.loop.stop()
        }
    }

    /// See ``ClientHub/onHandshake``.
    func onHandshake(_ tell: @escaping @Sendable (Connection, OpaquePointer?) -> Void) {
        hub.loop.queue.sync { hub.onHandshake = tell }
    }

    /// Asks one server. An error names it.
    @inline(never) @_semantics("optimize.sil.specialize.generic.never")
    func ask<Value: Sendable>(
        _ server: Int, within limit: UInt64 = .seconds(10), _ body: @escaping @Sendable (Seat, Call<Value>) -> Void
    ) throws -> Value {
        try explained(askEach([server], within: limit) { body($1, $2) }[0], of: server)
    }

    /// The client of this name, whose connections stay open from one question to the next. Call only from a question's body.
    func kept<Client>(_ name: String, make: (Seat) -> Client) -> Client {
        if let client = clients.byName[name] as? Client { return client }
        let seat = hub.makeSeat(0)
        seat.givesUp = true
        let client = make(seat)
        clients.byName[name] = client
        return client
    }

    /// Repeats a removal that has failed, until two attempts in a row have deleted nothing.
    func insisting(on removal: () throws -> Void) throws {
        var idleAttempts = 0
        while true {
            let before = progress.count
            do {
                return try removal()
            } catch {
                idleAttempts = progress.count > before ? 0 : idleAttempts + 1
                guard idleAttempts < 2, !isCancelled() else { throw error }
            }
            // A server with a limit of connections may not have noticed yet that the load's have ended.
            Pause.milliseconds(500)
        }
    }

    /// Tries the servers in turn until one succeeds.
    @inline(never) @_semantics("optimize.sil.specialize.generic.never")
    func askAny<Value>(of servers: some ServerGroup, _ attempt: (_ server: Int) throws -> Value) throws -> Value {
        for server in servers.endpoints.indices.dropLast() {
            if let value = try? attempt(server) { return value }
        }
        return try attempt(servers.endpoints.count - 1)
    }

    @inline(never) @_semantics("optimize.sil.specialize.generic.never")
    func explained<Value>(_ outcome: Result<Value, Failure>, of server: Int) throws -> Value {
        try outcome.mapError { DeploymentError("\(names[server]): \(Printable.line(String($0.text.prefix(400))))") }
            .get()
    }

    /// Asks servers at the same time, each on new connections. A request to stop shortens the limit to a second.
    ///
    /// - Parameter isStopped: tells that the answers are no longer wanted.
    @inline(never) @_semantics("optimize.sil.specialize.generic.never")
    func askEach<Value: Sendable>(
        _ servers: [Int], within limit: UInt64, isStopped: () -> Bool = { false },
        _ body: @escaping @Sendable (_ server: Int, Seat, Call<Value>) -> Void
    ) -> [Result<Value, Failure>] {
        let outcomes = Outcomes<Value>(count: servers.count)
        hub.loop.perform { [hub] in
            for (place, server) in servers.enumerated() {
                let seat = Seat(hub, number: 0)
                seat.givesUp = true
                let call = Call<Value>(hub, started: MonotonicClock.now()) { outcome in
                    hub.after(0) { seat.leave() }
                    outcomes.give(outcome, at: place)
                }
                outcomes.calls.append(call)
                body(server, seat, call)
            }
        }
        var end = MonotonicClock.now() + limit
        while outcomes.left.wait(timeout: .now() + .milliseconds(20)) == .timedOut {
            let now = MonotonicClock.now()
            if isCancelled() { end = min(end, now + .seconds(1)) }
            if now >= end || isStopped() { hub.loop.perform { for call in outcomes.calls { call.expire() } } }
        }
        return hub.loop.ask { outcomes.all.compactMap { $0 } }
    }
}

private final class KeptClients: @unchecked Sendable {  // confined to the loop
    var byName: [String: Any] = [:]
}

private final class Outcomes<Value: Sendable>: @unchecked Sendable {  // the arrays are confined to the loop
    let left = DispatchGroup()
    var calls: [Pending] = []
    private(set) var all: [Result<Value, Failure>?]

    init(count: Int) {
        all = Array(repeating: nil, count: count)
        for _ in 0..<count { left.enter() }
    }

    func give(_ outcome: Result<Value, Failure>, at place: Int) {
        all[place] = outcome
        if !all.contains(where: { $0 == nil }) { calls = [] }
        left.leave()
    }
}
