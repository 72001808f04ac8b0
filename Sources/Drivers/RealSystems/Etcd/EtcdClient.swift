import Watching
import ByteCoding
import KeyValue
import ProtocolKit

/// A client of etcd. All its users share one connection.
struct EtcdClient {
    let servers: EtcdServers
    let route: Route<EtcdConnection>

    /// - Parameter first: the member that it asks first.
    init(_ seat: Seat, of servers: EtcdServers, first: Int) {
        self.servers = servers
        route = servers.route(seat, to: servers.order(from: first).filter(servers.voters.contains))
    }

    /// - Parameter writing: the bytes that the request adds to the history.
    func call(
        _ method: StaticString, _ request: ProtobufWriter, writing bytes: Int = 0, _ work: Pending,
        then: @escaping (ProtobufMessage) -> Void
    ) {
        guard bytes == 0 || servers.spend(bytes) else {
            return work.fail(.notDone(.rejected, "the load has used its share of the quota"))
        }
        route.use(work) { $0.call(method, request, work, then: then) }
    }

    func range(_ work: Pending, _ fields: (inout ProtobufWriter) -> Void, then: @escaping (ProtobufMessage) -> Void) {
        call("/etcdserverpb.KV/Range", ProtobufWriter(fields), work, then: then)
    }

    /// `then` gets the revision of the write.
    func put(_ key: Bytes, _ value: Bytes, _ work: Pending, then: @escaping (UInt64) -> Void) {
        let request = ProtobufWriter {
            $0.write(1, key)
            $0.write(2, value)
        }
        call("/etcdserverpb.KV/Put", request, writing: key.count + value.count, work) { then($0.revision) }
    }

    /// `then` gets the number of deleted keys.
    func delete(_ key: Bytes, _ work: Pending, then: @escaping (Int64) -> Void) {
        call("/etcdserverpb.KV/DeleteRange", ProtobufWriter { $0.write(1, key) }, writing: key.count, work) {
            then(Int64(clamping: $0.number(2)))
        }
    }

    func perform(_ command: KeyValueCommand, isSerializable: Bool, _ call: Call<KeyValueResponse>) {
        switch command {
        case .get(let key):
            range(call) {
                $0.write(1, key)
                if isSerializable { $0.write(7, 1) }
            } then: {
                call.answer($0.message(2).map { .value($0.bytes(5)) } ?? .absent)
            }
        case .put(let key, let value): put(key, value, call) { _ in call.answer(.done) }
        case .delete(let key): delete(key, call) { call.answer(.integer($0)) }
        case .compareAndSet(let key, let expected, let value):
            let request = ProtobufWriter {
                $0.compare(key, with: expected)
                $0.put(key, value)
            }
            self.call("/etcdserverpb.KV/Txn", request, writing: key.count + value.count, call) {
                call.answer(.integer($0.number(2) == 0 ? 0 : 1))
            }
        case .increment, .append: call.fail(.notDone(.rejected, "etcd has no such operation"))
        }
    }
}

extension EtcdClient: WatchRequests {
    private func name(_ key: Int) -> Bytes { Bytes("\(servers.prefix)w\(key)") }

    func write(_ key: Int, _ value: Bytes, _ work: Pending, then: @escaping (UInt64) -> Void) {
        put(name(key), value, work, then: then)
    }

    func watch(_ key: Int, after revision: UInt64, _ work: Pending, deliver: @escaping (WatchDelivery) -> Void) {
        route.use(work) { connection in
            let watch = EtcdWatch(name(key), from: revision + 1, work) {
                let other = $0.isDeletion ? "a deletion" : $0.key != name(key) ? "a change of another key" : nil
                deliver(WatchDelivery(source: .event, revision: $0.revision, value: $0.value, otherChange: other))
            }
            watch.onCompaction = { readAndWatch(key, at: $0, work, deliver: deliver) }
            connection.begin(watch)
        }
    }

    /// Goes on from the oldest state that a compaction has left. The server still owes all later changes.
    private func readAndWatch(
        _ key: Int, at oldest: UInt64, _ work: Pending, deliver: @escaping (WatchDelivery) -> Void
    ) {
        range(work) {
            $0.write(1, name(key))
            $0.write(4, oldest)
        } then: { response in
            let state = response.message(2).map { pair in
                let revision = min(pair.number(3), 1 << 62)
                // The compaction excuses no change after it, so a later state counts as the next event.
                return WatchDelivery(
                    source: revision > oldest ? .event : .read, revision: revision, value: pair.bytes(5))
            }
            watch(key, after: max(oldest, state?.revision ?? 0), work, deliver: deliver)
            if let state { deliver(state) }
        }
    }

    /// An event may come any time after a read has shown its change, so a read proves nothing. But one that times
    /// out ends the connection to a silent member, and the watch goes on at the next.
    func probe(_ key: Int, _ work: Pending, deliver: @escaping (WatchDelivery) -> Void) {
        range(work) {
            $0.write(1, name(key))
        } then: { _ in
            work.finish()
        }
    }
}

extension ProtobufMessage {
    /// The store's revision in the header of a response of etcd.
    var revision: UInt64 { min(message(1)?.number(3) ?? 0, 1 << 62) }
}

// The parts of a transaction of etcd.
extension ProtobufWriter {
    /// The condition that a key has a value, or that it is absent.
    mutating func compare(_ key: Bytes, with expected: Bytes?) {
        write(1) { comparison in
            comparison.write(2, expected == nil ? 1 : 3)
            comparison.write(3, key)
            if let expected { comparison.write(7, expected) } else { comparison.write(5, 0) }
        }
    }

    /// A write for the case that the condition holds.
    mutating func put(_ key: Bytes, _ value: Bytes, lease: UInt64 = 0) {
        write(2) { operation in
            operation.write(2) { put in
                put.write(1, key)
                put.write(2, value)
                if lease != 0 { put.write(3, lease) }
            }
        }
    }
}
