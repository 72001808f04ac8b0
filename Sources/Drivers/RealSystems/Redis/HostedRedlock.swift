import ByteCoding
import Locking
import Measurement
import ProtocolKit
import Redlock

/// Runs the client of `redis-lock` and `redlock` on clients of real servers, which may follow a failover.
final class HostedRedlock {
    /// Stands for an answer that can't be read. It fits no request of a lock.
    private static let misfit = RedisLockResponse.value(Bytes())

    private let hub: ClientHub
    private let servers: [RedisClient]
    private var client: RedlockClient
    private var calls: [OperationID: Call<LockResult>] = [:]
    private var lastCall: UInt64 = 0
    /// When the client's one timer is due.
    private var due: UInt64?
    /// The lease of the latest acquisition.
    private var leaseNanoseconds: UInt64 = 0

    init(_ client: RedlockClient, on servers: [RedisClient], _ seat: Seat, seed: UInt64) {
        (self.client, self.servers, hub) = (client, servers, seat.hub)
        step(.start(seed: seed &+ UInt64(seat.number) &* 7_919))
    }

    func perform(_ operation: LockOperation, _ call: Call<LockResult>) {
        lastCall += 1
        calls[OperationID(lastCall)] = call
        (call.restart, call.mayHaveEffect) = (nil, true)
        step(.invoke(OperationID(lastCall), operation))
    }

    private func step(_ input: ClientInput<RedlockClient>, from source: Pending.Destination = .unknown) {
        var effects = ClientEffects<RedlockClient>()
        let now = MonotonicClock.now()
        client.step(input, at: Now(monotonic: now, wall: MonotonicClock.wall()), effects: &effects)
        for effect in effects.list {
            switch effect {
            case .request(let request, let id, let server): send(request, id, to: server)
            case .complete(let id, .answered(let result)):
                let call = calls.removeValue(forKey: id)
                call?.destination = source
                call?.answer(result)
            case .complete(let id, .failed(let error)): calls.removeValue(forKey: id)?.fail(.notDone(error, error.name))
            case .complete(let id, .indeterminate(let error)):
                calls.removeValue(forKey: id)?.fail(.unknown(error, error.name))
            case .setTimer(let timer, let time):
                due = time
                hub.after(time - min(time, now)) { [self] in
                    guard due == time else { return }
                    due = nil
                    step(.timer(timer))
                }
            case .cancelTimer: due = nil
            }
        }
    }

    private func send(_ request: RedisLockRequest, _ id: RequestID, to server: NodeID) {
        let key: Bytes
        switch request {
        case .set(let name, _, let milliseconds):
            key = name
            leaseNanoseconds = .milliseconds(UInt64(milliseconds))
        case .release(let name, _), .extend(let name, _, _): key = name
        default: preconditionFailure("the client sends nothing else")
        }
        let work = hub.background { [self] failure in
            guard failure.error != .malformedAnswer else { return step(.response(Self.misfit, to: id, from: server)) }
            if case .release = request, failure.isUnknown || failure.isPassing { repeatRelease(request, of: key) }
            guard !failure.isUnknown else { return step(.disconnected(server)) }
            step(.response(.refused(failure.isPassing ? .noLeader : .rejected(failure.text)), to: id, from: server))
        }
        servers[Int(server.rawValue)].send(key, work, { request.encode(into: &$0) }) { [self] answer in
            work.finish()
            step(.response(RedisLockResponse(answer) ?? Self.misfit, to: id, from: server), from: work.destination)
        }
    }

    /// Frees a lock whose release was lost, or else its key would block the others until the lease ends.
    ///
    /// Independent servers need no such care, since a majority grants the lock without the one that has kept it.
    private func repeatRelease(_ request: RedisLockRequest, of key: Bytes) {
        guard servers.count == 1 else { return }
        hub.insist(until: MonotonicClock.now() + leaseNanoseconds) { [self] work in
            servers[0].send(key, work, { request.encode(into: &$0) }) { _ in work.finish() }
        }
    }
}
