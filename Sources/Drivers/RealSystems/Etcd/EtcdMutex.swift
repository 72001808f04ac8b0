import ByteCoding
import ProtocolKit

/// The requests of `concurrency.Mutex` in etcd's Go client, which `etcdctl lock` and the Lock service use.
///
/// A user creates a key under the lock's prefix with its lease, and waits until all older keys there are gone. The
/// revision at which its key was created is its fencing token.
struct EtcdMutex: LockSessionRequests {
    let client: EtcdClient

    private func prefix(_ lock: UInt32) -> String { "\(client.servers.prefix)lock/\(lock)/" }

    private func key(_ lock: UInt32, _ lease: UInt64) -> Bytes { Bytes(prefix(lock) + String(lease, radix: 16)) }

    func open(seconds: UInt64, _ work: Pending, then: @escaping (UInt64, UInt64) -> Void) {
        client.call("/etcdserverpb.Lease/LeaseGrant", ProtobufWriter { $0.write(1, seconds) }, work) {
            then($0.number(2), $0.number(3))
        }
    }

    func refresh(_ lease: UInt64, _ work: Pending, then: @escaping (Bool) -> Void) {
        let request = ProtobufWriter { $0.write(1, lease) }
        client.route.use(work) {
            $0.callOnStream("/etcdserverpb.Lease/LeaseKeepAlive", request, work) {
                then(Int64(bitPattern: $0.number(3)) > 0)
            }
        }
    }

    func retire(_ lease: UInt64, lock: UInt32, _ work: Pending) {
        let again = work.onFailure
        work.onFailure = { if $0.error != .sessionExpired { again?($0) } }
        client.call("/etcdserverpb.Lease/LeaseRevoke", ProtobufWriter { $0.write(1, lease) }, work) { _ in work.finish()
        }
    }

    /// Selects the oldest or the newest key of a lock.
    private func select(_ lock: UInt32, newest: Bool, in range: inout ProtobufWriter) {
        range.write(1, Bytes(prefix(lock)))
        range.write(2, EtcdServers.end(ofPrefix: prefix(lock)))
        range.write(3, 1)
        range.write(5, newest ? 2 : 1)
        range.write(6, 2)
    }

    func take(_ lock: UInt32, _ lease: UInt64, _ work: Pending, then: @escaping (UInt64) -> Void) {
        let own = key(lock, lease)
        let request = ProtobufWriter { transaction in
            transaction.compare(own, with: nil)
            transaction.put(own, Bytes(), lease: lease)
            transaction.write(2) { $0.write(1) { select(lock, newest: false, in: &$0) } }
        }
        client.call("/etcdserverpb.KV/Txn", request, writing: own.count, work) { response in
            guard response.number(2) == 1, response.revision > 0 else {
                return work.fail(.unknown(.rejected, "the lock's key was there already"))
            }
            let (created, oldest) = (response.revision, response.message(3)?.message(1)?.message(2))
            guard oldest?.number(2) != created else { return then(created) }
            wait(for: lock, before: created, work) {
                // The lease may have expired during the wait.
                client.range(work) {
                    $0.write(1, own)
                } then: {
                    if $0.message(2) != nil { return then(created) }
                    work.fail(.notDone(.sessionExpired, "the lease has expired"))
                }
            }
        }
    }

    /// Waits until no key of the lock is older than a revision.
    private func wait(for lock: UInt32, before created: UInt64, _ work: Pending, then: @escaping () -> Void) {
        client.range(work) {
            select(lock, newest: true, in: &$0)
            $0.write(13, created - 1)
        } then: { response in
            guard let ahead = response.message(2)?.bytes(1) else { return then() }
            client.route.use(work) { connection in
                // A long queue is no reason to give up the connection, which other users share.
                work.connection = nil
                let watch = EtcdWatch(ahead, from: response.revision, work) { event in
                    guard event.isDeletion else { return }
                    work.giveBack.take()?()
                    wait(for: lock, before: created, work, then: then)
                }
                work.giveBack = { connection.cancel(watch) }
                connection.begin(watch)
            }
        }
    }

    func release(_ lock: UInt32, _ lease: UInt64, _ work: Pending, then: @escaping (Bool) -> Void) {
        client.delete(key(lock, lease), work) { then($0 == 1) }
    }
}
