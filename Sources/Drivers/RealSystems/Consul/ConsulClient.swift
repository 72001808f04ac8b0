import ByteCoding
import KeyValue
import ProtocolKit

/// A client of Consul's HTTP API, with a connection for each request in flight.
struct ConsulClient {
    /// Consul's consistency modes.
    enum Reads: String, CaseIterable {
        case consistent, `default`, stale

        var query: Bytes { Bytes(self == .default ? "?raw" : "?raw&\(rawValue)") }
    }

    private let servers: ConsulServers
    private let pool: Pool<Route<HTTPConnection>>

    init(_ seat: Seat, of servers: ConsulServers, servers order: [Int], connections: Int) {
        self.servers = servers
        pool = Pool(limit: connections) {
            Route(seat, servers: order) { HTTPConnection(seat, server: $0, at: servers.endpoints[$0]) }
        }
    }

    /// Makes a request about a key under the load's prefix. Only a read may find nothing.
    func key(
        _ method: StaticString, _ name: Bytes, _ query: Bytes, body: Bytes? = nil, _ work: Pending,
        then: @escaping (HTTPResponse) -> Void
    ) {
        send(body: body, expecting: body == nil ? [200, 404] : [200], work, then: then) { [root = servers.root] in
            $0.write(literal: method)
            $0.write(UInt8(ascii: " "))
            $0.write(raw: root)
            $0.write(raw: name)
            $0.write(raw: query)
        }
    }

    func request(
        _ method: String, _ path: String, body: Bytes? = nil, expecting statuses: [Int] = [200], _ work: Pending,
        then: @escaping (HTTPResponse) -> Void
    ) {
        send(body: body, expecting: statuses, work, then: then) { $0.write(raw: Bytes("\(method) \(path)")) }
    }

    private func send(
        body: Bytes?, expecting statuses: [Int], _ work: Pending, then: @escaping (HTTPResponse) -> Void,
        target: @escaping (inout ByteWriter) -> Void
    ) {
        pool.take(for: work) { route in
            work.giveBack = { [unowned work] in
                route.current?.abandon(work)
                pool.give(route)
            }
            route.use(work) { connection in
                connection.request(target, fields: servers.fields, body: body, work) { response in
                    guard statuses.contains(response.status) else {
                        return connection.refuse(work, Self.failure(response))
                    }
                    work.connection = nil
                    work.giveBack.take()?()
                    then(response)
                }
            }
        }
    }

    /// Classes an error. Consul answers 500 whenever Raft fails, and "leadership lost" may still be committed.
    static func failure(_ response: HTTPResponse) -> Failure {
        let words = response.body[0..<min(200, response.body.count)].text.split(whereSeparator: \.isWhitespace)
        let text = "HTTP \(response.status): \(words.joined(separator: " "))"
        switch response.status {
        case 429: return .notDone(.overloaded, text)
        case 403:
            return .notDone(
                .rejected,
                "\(text); the token (CONSUL_HTTP_TOKEN) must be able to write under --key-prefix, and sessions for locks"
            )
        case 400, 401, 404, 405, 413: return .notDone(.rejected, text)
        case 500 where text.hasSuffix("No cluster leader"): return .notDone(.noLeader, text)
        case 500 where text.contains("invalid key name"):
            return .notDone(.rejected, "\(text); choose a --key-prefix of letters, digits and ._-/")
        case 500 where text.contains("invalid session"): return .notDone(.sessionExpired, text)
        default: return .unknown(.noLeader, text)
        }
    }

    /// Writes a key. `then` gets whether the query's condition held.
    func put(_ name: Bytes, _ query: Bytes, _ value: Bytes, _ work: Pending, then: @escaping (Bool) -> Void) {
        key("PUT", name, query, body: value, work) { response in
            let starts = { (word: String) in response.body.withUnsafeBytes { $0.starts(with: word.utf8) } }
            if starts("true") { return then(true) }
            if starts("false"), !query.isEmpty { return then(false) }
            work.fail(.malformed("a write wasn't answered with true"))
        }
    }

    /// - Parameter reads: the query of a read.
    func perform(_ command: KeyValueCommand, reads: Bytes, _ call: Call<KeyValueResponse>) {
        switch command {
        case .get(let key):
            self.key("GET", servers.name(ofKey: key), reads, call) {
                call.answer($0.status == 200 ? .value($0.body) : .absent)
            }
        case .put(let key, let value): put(servers.name(ofKey: key), Bytes(), value, call) { _ in call.answer(.done) }
        case .compareAndSet(let key, let expected, let value):
            let name = servers.name(ofKey: key)
            let write = { (index: UInt64) in
                put(name, Bytes("?cas=\(index)"), value, call) { call.answer(.integer($0 ? 1 : 0)) }
            }
            guard let expected else { return write(0) }
            // No value is written twice, so another index has another value.
            self.key("GET", name, reads, call) { response in
                guard response.status == 200, response.body == expected else { return call.answer(.integer(0)) }
                guard let index = response.index else { return call.fail(.malformed("X-Consul-Index is missing")) }
                write(index)
            }
        case .delete, .increment, .append: call.fail(.notDone(.rejected, "the driver has no such operation"))
        }
    }
}
