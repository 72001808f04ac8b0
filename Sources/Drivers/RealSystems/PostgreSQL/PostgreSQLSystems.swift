import Banking
import ByteCoding
import KeyValue
import Locking
import LoopbackRuntime
import ProtocolKit
import Records
import Verification

/// A table of PostgreSQL as a key-value store. Each operation is one statement.
struct PostgreSQLSystem: RealSystem {
    typealias ProvidedService = KeyValueService

    static let descriptor = SystemDescriptor(
        name: "postgresql", family: .consensus, summary: "a table of rows in one server of PostgreSQL itself",
        source: "PostgreSQL manual, chapter 13: concurrency control", options: Self.self, defaultNodes: 1,
        nodeRange: 1...1
    ).noting(.postgreSQL)
    static let operationKinds = ["get", "put", "delete", "cas"]

    let product: PostgreSQL
    let promise = ConsistencyModel.linearizable

    init(_ options: inout OptionReader) { product = PostgreSQL(&options, schema: .rows) }

    func makeClients(_ seats: [Seat], of servers: PostgreSQLServers, _ settings: DriverSettings) -> [Client] {
        let statements = Statements(table: servers.table(on: 0))
        var session = statements.session
        // Otherwise each timeout at a lock would leave a session waiting.
        if !servers.isManaged { session.settings = [servers.timeLimit] }
        return seats.map { seat in
            let pool = Pool(limit: settings.inFlight) { [session] in servers.route(seat, session) }
            return { command, call in pool.lend(to: call) { $0.use(call) { statements.perform(command, on: $0, call) } }
            }
        }
    }

    private final class Statements {
        private let get, put, remove, first, swap: PostgreSQLStatement

        init(table: String) {
            get = PostgreSQLStatement("get", [.bytea]) { "SELECT value FROM \(table) WHERE key = \($0[0])" }
            put = PostgreSQLStatement("put", [.bytea, .bytea]) {
                "INSERT INTO \(table) VALUES (\($0[0]), \($0[1])) ON CONFLICT (key) DO UPDATE SET value = \($0[1])"
            }
            remove = PostgreSQLStatement("remove", [.bytea]) { "DELETE FROM \(table) WHERE key = \($0[0])" }
            first = PostgreSQLStatement("first", [.bytea, .bytea]) {
                "INSERT INTO \(table) VALUES (\($0[0]), \($0[1])) ON CONFLICT DO NOTHING"
            }
            swap = PostgreSQLStatement("swap", [.bytea, .bytea, .bytea]) {
                "UPDATE \(table) SET value = \($0[1]) WHERE key = \($0[0]) AND value = \($0[2])"
            }
        }

        var session: PostgreSQLSession { PostgreSQLSession(statements: [get, put, remove, first, swap]) }

        func perform(_ command: KeyValueCommand, on connection: PostgreSQLConnection, _ call: Call<KeyValueResponse>) {
            let count = { (rows: PostgreSQLConnection.Rows) in call.answer(.integer(rows.changed)) }
            switch command {
            case .get(let key):
                connection.execute(get, [key], call) { call.answer($0.values.first.map { .value($0) } ?? .absent) }
            case .put(let key, let value): connection.execute(put, [key, value], call) { _ in call.answer(.done) }
            case .delete(let key): connection.execute(remove, [key], call, then: count)
            case .compareAndSet(let key, nil, let value): connection.execute(first, [key, value], call, then: count)
            case .compareAndSet(let key, let expected?, let value):
                connection.execute(swap, [key, value, expected], call, then: count)
            case .increment, .append: call.fail(.notDone(.rejected, "the driver has no such operation"))
            }
        }
    }
}

/// PostgreSQL's advisory locks, at the level of the session. Each user has a connection, and a lock lasts as long as it.
///
/// Behind a pooler the lock is that of a transaction, which can't stay in a session that the pooler lends again.
struct PostgreSQLLockSystem: RealSystem {
    typealias ProvidedService = LockService

    static let descriptor = SystemDescriptor(
        name: "postgresql-lock", family: .locks, summary: "advisory locks in one server of PostgreSQL itself",
        source: "PostgreSQL manual, section 13.3.5: advisory locks", options: Self.self, defaultNodes: 1,
        nodeRange: 1...1
    ).noting(.postgreSQLLock)

    let product: PostgreSQL

    init(_ options: inout OptionReader) { product = PostgreSQL(&options, schema: .locks) }

    var promise: LockPromise {
        var promise = LockPromise(exclusion: .whileConnected, order: .any, isFenced: false)
        promise.hasLeases = false
        return promise
    }

    func makeClients(_ seats: [Seat], of servers: PostgreSQLServers, _ settings: DriverSettings) -> [Client] {
        let space = servers.lockClass
        let take = PostgreSQLStatement("take", [.int]) { "SELECT pg_advisory_lock(\(space), \($0[0]))" }
        let give = PostgreSQLStatement("give", [.int]) { "SELECT pg_advisory_unlock(\(space), \($0[0]))" }
        let session = PostgreSQLSession(settings: [servers.timeLimit], statements: [take, give])
        return seats.map { seat in clientOfUsers { Self.user(servers.route(seat, session), space, take, give) } }
    }

    private static func user(
        _ route: Route<PostgreSQLConnection>, _ space: Int32, _ take: PostgreSQLStatement, _ give: PostgreSQLStatement
    ) -> Client {
        var holding: PostgreSQLConnection?
        let number = { (lock: UInt32) in [withUnsafeBytes(of: lock.bigEndian) { Bytes(copying: $0) }] }
        return { operation, call in
            // Closing the connection releases whatever a failed request may have left.
            (call.restart, call.onFailure) = (nil, { _ in holding.take()?.close() })
            if case .acquire(let lock, _, _) = operation {
                return route.use(call) { connection in
                    holding = connection
                    let grant = { (_: PostgreSQLConnection.Rows) in
                        call.answer(.granted(LockGrant(token: 0, arrival: 0, waitedMicroseconds: 0)))
                    }
                    guard connection.isPooled else { return connection.execute(take, number(lock), call, then: grant) }
                    let statements = """
                        BEGIN ISOLATION LEVEL READ COMMITTED; \(connection.localSettings)
                        SELECT pg_advisory_xact_lock(\(space), \(Int32(bitPattern: lock)))
                        """
                    connection.run(statements, call, then: grant)
                }
            }
            guard case .release(let lock, _, _) = operation, let connection = holding, connection.isOpen else {
                return call.fail(.notDone(.disconnected, "the lock was lost with its connection"))
            }
            if connection.isPooled { return connection.run("COMMIT", call) { _ in call.answer(.released(true)) } }
            connection.execute(give, number(lock), call) { call.answer(.released($0.values == [Bytes([1])])) }
        }
    }
}

/// Transfers between servers of PostgreSQL, by `PREPARE TRANSACTION`.
struct PostgreSQLBankSystem: RealSystem {
    typealias ProvidedService = BankService

    static let descriptor = SystemDescriptor(
        name: "postgresql-2pc", family: .commit,
        summary: "transfers between servers of PostgreSQL itself, which the client coordinates",
        source: "PostgreSQL manual: PREPARE TRANSACTION", options: Self.self, defaultNodes: 2, nodeRange: 2...8
    ).noting(.postgreSQLBank)

    let product: PostgreSQL
    let promise = TransactionPromise(atomicity: .atomic, isolation: .readCommitted, hasBalanceConstraint: true)

    init(_ options: inout OptionReader) { product = PostgreSQL(&options, schema: .accounts) }

    func ownObjection(to plan: PlannedTrial) -> String? {
        Self.descriptor.nodeRange.contains(plan.nodes) ? nil : "it needs the addresses of 2 to 8 servers"
    }

    func makeClients(_ seats: [Seat], of servers: PostgreSQLServers, _ settings: DriverSettings) -> [Client] {
        seats.map { PostgreSQLBank($0, of: servers, inFlight: settings.inFlight).perform }
    }
}
