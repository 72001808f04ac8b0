import ByteCoding
import Commit
import KeyValue
import Locks
import LoopbackRuntime
import ProtocolKit
import Records
import Verification

/// A table of PostgreSQL as a key-value store. Each operation is one prepared statement.
struct PostgreSQLSystem: RealSystem {
    typealias ProvidedService = KeyValueService

    static let descriptor = SystemDescriptor(
        name: "postgresql", family: .consensus, summary: "a table of rows in one server of PostgreSQL itself",
        source: "PostgreSQL manual, chapter 13: concurrency control", options: Self.self, defaultNodes: 1,
        nodeRange: 1...1)
    static let operationKinds = ["get", "put", "delete", "cas"]

    let product: PostgreSQL
    let promise = ConsistencyModel.linearizable

    init(_ options: inout OptionReader) { product = PostgreSQL(&options, schema: .rows) }

    func makeClients(_ seats: [Seat], of servers: PostgreSQLServers, _ settings: DriverSettings) -> [Client] {
        let table = servers.table(on: 0)
        let statements = """
            PREPARE get (bytea) AS SELECT value FROM \(table) WHERE key = $1;
            PREPARE put (bytea, bytea) AS INSERT INTO \(table) VALUES ($1, $2) ON CONFLICT (key) DO UPDATE SET value = $2;
            PREPARE remove (bytea) AS DELETE FROM \(table) WHERE key = $1;
            PREPARE first (bytea, bytea) AS INSERT INTO \(table) VALUES ($1, $2) ON CONFLICT DO NOTHING;
            PREPARE swap (bytea, bytea, bytea) AS UPDATE \(table) SET value = $2 WHERE key = $1 AND value = $3
            """
        return seats.map { seat in
            let pool = Pool(limit: settings.inFlight) { servers.route(seat, setUp: statements) }
            return { command, call in pool.lend(to: call) { $0.use(call) { Self.perform(command, on: $0, call) } } }
        }
    }

    private static func perform(
        _ command: KeyValueCommand, on connection: PostgreSQLConnection, _ call: Call<KeyValueResponse>
    ) {
        let count = { (rows: PostgreSQLConnection.Rows) in call.answer(.integer(rows.changed)) }
        switch command {
        case .get(let key):
            connection.execute("get", [key], call) { call.answer($0.values.first.map { .value($0) } ?? .absent) }
        case .put(let key, let value): connection.execute("put", [key, value], call) { _ in call.answer(.done) }
        case .delete(let key): connection.execute("remove", [key], call, then: count)
        case .compareAndSet(let key, nil, let value): connection.execute("first", [key, value], call, then: count)
        case .compareAndSet(let key, let expected?, let value):
            connection.execute("swap", [key, value, expected], call, then: count)
        case .increment, .append: call.fail(.notDone(.rejected, "the driver has no such operation"))
        }
    }
}

/// PostgreSQL's advisory locks, at the level of the session. Each user has a connection, and a lock lasts as long as it.
struct PostgreSQLLockSystem: RealSystem {
    typealias ProvidedService = LockService

    static let descriptor = SystemDescriptor(
        name: "postgresql-lock", family: .locks, summary: "advisory locks in one server of PostgreSQL itself",
        source: "PostgreSQL manual, section 13.3.5: advisory locks", options: Self.self, defaultNodes: 1,
        nodeRange: 1...1)

    let product: PostgreSQL

    init(_ options: inout OptionReader) { product = PostgreSQL(&options, schema: .locks) }

    var promise: LockPromise {
        var promise = LockPromise(exclusion: .whileConnected, order: .any, isFenced: false)
        promise.hasLeases = false
        return promise
    }

    func makeClients(_ seats: [Seat], of servers: PostgreSQLServers, _ settings: DriverSettings) -> [Client] {
        // The first half of each lock's number spells "coor", which keeps the load off other applications' locks.
        let statements = """
            \(servers.timeLimit) PREPARE take (int) AS SELECT pg_advisory_lock(1668247410, $1);
            PREPARE give (int) AS SELECT pg_advisory_unlock(1668247410, $1)
            """
        return seats.map { seat in clientOfUsers { Self.user(servers.route(seat, setUp: statements)) } }
    }

    private static func user(_ route: Route<PostgreSQLConnection>) -> Client {
        var holding: PostgreSQLConnection?
        let number = { (lock: UInt32) in [withUnsafeBytes(of: lock.bigEndian) { Bytes(copying: $0) }] }
        return { operation, call in
            // Closing the connection releases whatever a failed request may have left.
            (call.restart, call.onFailure) = (nil, { _ in holding.take()?.close() })
            if case .acquire(let lock, _, _) = operation {
                return route.use(call) { connection in
                    holding = connection
                    connection.execute("take", number(lock), call) { _ in
                        call.answer(.granted(LockGrant(token: 0, arrival: 0, waitedMicroseconds: 0)))
                    }
                }
            }
            guard case .release(let lock, _, _) = operation, let connection = holding, connection.isOpen else {
                return call.fail(.notDone(.disconnected, "the lock was lost with its connection"))
            }
            connection.execute("give", number(lock), call) { call.answer(.released($0.values == [Bytes([1])])) }
        }
    }
}

/// Transfers between servers of PostgreSQL, by `PREPARE TRANSACTION`.
struct PostgreSQLBankSystem: RealSystem {
    typealias ProvidedService = BankService

    static let descriptor = SystemDescriptor(
        name: "postgresql-2pc", family: .commit,
        summary: "transfers between servers of PostgreSQL itself, which the client coordinates",
        source: "PostgreSQL manual: PREPARE TRANSACTION", options: Self.self, defaultNodes: 2, nodeRange: 2...8)

    let product: PostgreSQL
    let promise = TransactionPromise(atomicity: .atomic, isolation: .readCommitted)

    init(_ options: inout OptionReader) { product = PostgreSQL(&options, schema: .accounts) }

    func ownObjection(to plan: PlannedTrial) -> String? {
        Self.descriptor.nodeRange.contains(plan.nodes) ? nil : "it needs the addresses of 2 to 8 servers"
    }

    func makeClients(_ seats: [Seat], of servers: PostgreSQLServers, _ settings: DriverSettings) -> [Client] {
        seats.map { PostgreSQLBank($0, of: servers, inFlight: settings.inFlight).perform }
    }
}
