import ByteCoding
import Locking
import Measurement
import ProtocolKit

/// One user's locks, by the recipe in ZooKeeper's documentation: it creates an ephemeral, sequential node under the
/// lock's, and watches the node before its own. The transaction that created its node is its fencing token.
///
/// The user has a session of its own, which sends no pings during a hold. So a hold that outlasts the session is a paused
/// holder. After any failure the session is closed, which deletes whatever node it may have left.
final class ZooKeeperLock {
    private let seat: Seat
    private let servers: ZooKeeperServers
    private let memory = ZooKeeperMemory()
    private let order: [Int]
    private let route: Route<ZooKeeperConnection>
    /// The connection on which the user has asked for a lock, and its node once it is known.
    private var claim: (connection: ZooKeeperConnection, node: Bytes)?

    init(_ seat: Seat, of servers: ZooKeeperServers, first: Int) {
        (self.seat, self.servers, order) = (seat, servers, servers.order(from: first))
        route = servers.route(seat, to: order, memory)
    }

    func perform(_ operation: LockOperation, _ call: Call<LockResult>) {
        call.restart = nil
        call.onFailure = { [self] _ in closeSession() }
        if case .acquire(let lock, _, let lease) = operation {
            memory.timeout = Int32(clamping: lease)
            return route.use(call) { [self] in enqueue(servers.path("lock-\(lock)"), on: $0, call) }
        }
        guard let (connection, node) = claim else { return call.fail(.notDone(.disconnected, "no lock is held")) }
        connection.isSilent = false
        connection.delete(node, call) { [self] result in
            claim = nil
            call.answer(.released((try? result.get()) != nil))
        }
    }

    private func enqueue(_ lock: Bytes, on connection: ZooKeeperConnection, _ call: Call<LockResult>) {
        servers.notes.sessionNanoseconds = .milliseconds(UInt64(connection.timeout))
        claim = (connection, Bytes())
        connection.create(Bytes(lock.array + "/n-".utf8), isInQueue: true, call) { [self] result in
            if case .success(let node) = result {
                claim = (connection, node.path)
                return wait(
                    lock, own: Bytes(Array(node.path.array.suffix(12))), token: node.stat.created, connection, call)
            }
            servers.create(lock, on: connection, call) { [self] result in
                if case .failure(.noNode) = result {
                    return connection.refuse(call, .notDone(.rejected, "the load's root node is gone"))
                }
                enqueue(lock, on: connection, call)
            }
        }
    }

    private func wait(
        _ lock: Bytes, own: Bytes, token: UInt64, _ connection: ZooKeeperConnection, _ call: Call<LockResult>
    ) {
        connection.children(of: lock, call) { [self] result in
            guard let names = try? result.get(), names.contains(own) else {
                return call.fail(.notDone(.sessionExpired, "the user's node is gone"))
            }
            guard let ahead = names.filter({ $0 < own }).max() else {
                connection.isSilent = true
                let waited = (MonotonicClock.now() - call.started) / 1_000
                return call.answer(.granted(LockGrant(token: token, arrival: token, waitedMicroseconds: waited)))
            }
            let path = Bytes(lock.array + "/".utf8 + ahead.array)
            let again = { [self] in wait(lock, own: own, token: token, connection, call) }
            connection.get(path, watching: true, call) { result in
                if case .success = result { connection.awaitChange(of: path, call) { _ in again() } } else { again() }
            }
        }
    }

    private func closeSession() {
        guard let connection = claim.take()?.connection else { return }
        let session = connection.session
        connection.close()
        let resuming = servers.route(
            seat, to: order.drop { $0 != connection.server } + order.prefix { $0 != connection.server }, memory,
            session: session)
        resuming.givesUp = true
        seat.hub.insist(until: MonotonicClock.now() + .milliseconds(10 * UInt64(connection.timeout))) { work in
            let again = work.onFailure
            work.onFailure = { if $0.error != .sessionExpired { again?($0) } }
            resuming.use(work) { connection in
                connection.request(.closeSession, { _ in }, work, read: { _ in }) { _ in
                    work.finish()
                    connection.close()
                }
            }
        }
    }
}
