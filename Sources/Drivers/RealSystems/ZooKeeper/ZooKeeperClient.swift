import Watching
import ByteCoding
import KeyValue
import ProtocolKit

/// A client of ZooKeeper's data. All its users share one connection, and each connection has a new session.
struct ZooKeeperClient {
    private let servers: ZooKeeperServers
    private let route: Route<ZooKeeperConnection>

    init(_ seat: Seat, of servers: ZooKeeperServers, first: Int) {
        self.servers = servers
        route = servers.route(seat, to: servers.order(from: first))
    }

    func perform(_ command: KeyValueCommand, syncs: Bool, _ call: Call<KeyValueResponse>) {
        switch command {
        case .get(let key):
            read(servers.path(ofKey: key), syncs: syncs, call) { call.answer($0.map { .value($0.value) } ?? .absent) }
        case .put(let key, let value):
            let path = servers.path(ofKey: key)
            put(path, value, call) {
                servers.writes.noteWrite(path, value, transaction: $0)
                call.answer(.done)
            }
        case .compareAndSet(let key, nil, let value):
            route.use(call) { connection in
                servers.create(servers.path(ofKey: key), holding: value, on: connection, call) {
                    answer($0, unless: .nodeExists, call)
                }
            }
        case .compareAndSet(let key, let expected?, let value):
            // No value is written twice and no node is deleted, so another version has another value.
            let path = servers.path(ofKey: key)
            read(path, syncs: syncs, call) { node in
                guard let node, node.value == expected else { return call.answer(.integer(0)) }
                route.use(call) { connection in
                    connection.set(path, value, version: node.stat.version, call) {
                        answer($0, unless: .badVersion, call)
                    }
                }
            }
        case .delete, .increment, .append: call.fail(.notDone(.rejected, "the driver has no such operation"))
        }
    }

    private func answer<Value>(
        _ result: Result<Value, ZooKeeperConnection.Refusal>, unless mismatch: ZooKeeperConnection.Refusal,
        _ call: Call<KeyValueResponse>
    ) {
        switch result {
        case .success: call.answer(.integer(1))
        case .failure(mismatch): call.answer(.integer(0))
        case .failure(let refusal): call.fail(.notDone(.rejected, "\(refusal)"))
        }
    }

    private func read(
        _ path: Bytes, syncs: Bool, _ work: Pending, then: @escaping ((value: Bytes, stat: JuteReader.Stat)?) -> Void
    ) {
        route.use(work) { connection in
            if syncs { connection.sync(path, work) }
            connection.get(path, work) { [seen = connection.lastSeen] result in
                let node = try? result.get()
                servers.writes.noteRead(path, node.map { ($0.value, $0.stat.changed) }, seen: seen)
                then(node)
            }
        }
    }

    /// Sets a node, or creates it. `then` gets the transaction.
    private func put(_ path: Bytes, _ value: Bytes, _ work: Pending, then: @escaping (UInt64) -> Void) {
        route.use(work) { connection in
            connection.set(path, value, work) { result in
                if case .success(let stat) = result { return then(stat.changed) }
                servers.create(path, holding: value, on: connection, work) { result in
                    switch result {
                    case .success(let node): then(node.stat.changed)
                    case .failure(.nodeExists): put(path, value, work, then: then)
                    case .failure: connection.refuse(work, .notDone(.rejected, "the load's root node is gone"))
                    }
                }
            }
        }
    }
}

extension ZooKeeperClient: WatchRequests {
    func write(_ key: Int, _ value: Bytes, _ work: Pending, then: @escaping (UInt64) -> Void) {
        put(servers.path("w\(key)"), value, work, then: then)
    }

    /// ZooKeeper keeps no history, so each watch begins with a read. The client's last transaction keeps it from
    /// servers that would show it an older state.
    func watch(_ key: Int, after revision: UInt64, _ work: Pending, deliver: @escaping (WatchDelivery) -> Void) {
        let path = servers.path("w\(key)")
        route.use(work) { connection in
            // A watch fires once and carries no value, so each change costs a read.
            func read(_ source: WatchDelivery.Source, otherChange: String? = nil) {
                connection.get(path, watching: true, work) { result in
                    guard case .success(let node) = result else {
                        return work.fail(.notDone(.rejected, "the server doesn't have the node yet"))
                    }
                    connection.awaitChange(of: path, work) {
                        read(.event, otherChange: $0 ? nil : "another change than a write")
                    }
                    deliver(
                        WatchDelivery(
                            source: source, revision: node.stat.changed, value: node.value, otherChange: otherChange))
                }
            }
            read(.read)
        }
    }

    /// ZooKeeper promises that a client gets a watch's notification before any read shows it the change.
    func probe(_ key: Int, _ work: Pending, deliver: @escaping (WatchDelivery) -> Void) {
        let path = servers.path("w\(key)")
        guard let connection = route.current, connection.awaitsChange(of: path) else {
            work.finish()
            return
        }
        connection.get(path, work) { result in
            work.finish()
            guard case .success(let node) = result, connection.awaitsChange(of: path) else { return }
            deliver(WatchDelivery(source: .probe, revision: node.stat.changed, value: node.value))
        }
    }
}
