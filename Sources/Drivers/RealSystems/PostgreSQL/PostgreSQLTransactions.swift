import ByteCoding
import Isolation
import LoopbackRuntime
import ProtocolKit
import Transactional
import Workload

/// Interactive transactions on one table of PostgreSQL, at one of its three isolation levels.
struct PostgreSQLTransactionSystem: RealSystem {
    typealias ProvidedService = TransactionService

    enum Level: String, CaseIterable {
        case readCommitted = "read-committed"
        case repeatableRead = "repeatable-read"
        case serializable
    }

    static let descriptor = SystemDescriptor(
        name: "postgresql-txn", family: .commit,
        summary: "interactive transactions in one server of PostgreSQL itself, at its three isolation levels",
        source: "PostgreSQL manual, section 13.2: transaction isolation", options: Self.self, defaultNodes: 1,
        nodeRange: 1...1
    ).noting(.postgreSQLTransactions)

    let product: PostgreSQL
    private let level: Level
    private let retries: RetryPolicy

    init(_ options: inout OptionReader) {
        level = options.choice(
            "level", default: .repeatableRead, "the isolation level; repeatable read is snapshot isolation")
        retries = RetryPolicy(&options)
        product = PostgreSQL(&options, schema: .lists)
    }

    static func options(asking promise: String) -> VariantOptions {
        guard let promised = IsolationLevel(rawValue: promise), promised >= .serializable else {
            return VariantOptions()
        }
        return VariantOptions([("level", Level.serializable.rawValue)])
    }

    var promise: IsolationPromise { IsolationPromise(IsolationLevel(rawValue: level.rawValue) ?? .snapshotIsolation) }

    func makeClients(_ seats: [Seat], of servers: PostgreSQLServers, _ settings: DriverSettings) -> [Client] {
        let statements = TransactionStatements(table: servers.table(on: 0), level)
        // A scan of a small table would lock all of it at level serializable, and so abort more than need be.
        let session = PostgreSQLSession(
            settings: [servers.timeLimit, "enable_seqscan = off", "lock_timeout = 0"], statements: statements.all)
        return seats.map { seat in
            let pool = Pool(limit: settings.inFlight) { servers.route(seat, session) }
            var random = SeededGenerator(seed: UInt64(seat.number))
            return { plan, call in
                // Beginning again would write the values of the first attempts once more.
                call.restart = nil
                let pauses = SeededGenerator(seed: random.next())
                pool.lend(to: call) { PostgreSQLTransaction(plan, call, $0, statements, retries, pauses).attempt() }
            }
        }
    }
}

/// The statements that transactions are made of.
private final class TransactionStatements {
    let begin: String
    let look, extend, putOne, putTwo: PostgreSQLStatement

    init(table: String, _ level: PostgreSQLTransactionSystem.Level) {
        let answer = "length || ' ' || array_to_string(elements, ' ')"
        func put(_ arguments: [String]) -> String {
            let (length, elements) = (arguments.count - 1, "ARRAY[\(arguments.dropFirst().joined(separator: ", "))]")
            return """
                INSERT INTO \(table) VALUES (\(arguments[0]), \(length), \(elements)) ON CONFLICT (key)
                DO UPDATE SET length = \(length), elements = \(elements)
                """
        }
        begin = "BEGIN ISOLATION LEVEL \(level.rawValue.replacing("-", with: " "));"
        look = PostgreSQLStatement("look", [.bigint]) { "SELECT \(answer) FROM \(table) WHERE key = \($0[0])" }
        extend = PostgreSQLStatement("extend", [.bigint, .bigint]) {
            """
            INSERT INTO \(table) AS t VALUES (\($0[0]), 1, ARRAY[\($0[1])]) ON CONFLICT (key)
            DO UPDATE SET length = t.length + 1,
                elements = (t.elements || \($0[1]))[greatest(1, cardinality(t.elements) + 2 - \(StoredValue.keptElements)):]
            RETURNING \(answer)
            """
        }
        putOne = PostgreSQLStatement("put1", [.bigint, .bigint], put)
        putTwo = PostgreSQLStatement("put2", [.bigint, .bigint, .bigint], put)
    }

    var all: [PostgreSQLStatement] { [look, extend, putOne, putTwo] }
}

/// The attempts of one transaction. Each step is one statement, and the first travels with `BEGIN`.
private final class PostgreSQLTransaction {
    private let plan: TransactionPlan
    private let call: Call<TransactionResult>
    private let route: Route<PostgreSQLConnection>
    private let statements: TransactionStatements
    private let retries: RetryPolicy
    private var random: SeededGenerator
    private var result = TransactionResult()

    init(
        _ plan: TransactionPlan, _ call: Call<TransactionResult>, _ route: Route<PostgreSQLConnection>,
        _ statements: TransactionStatements, _ retries: RetryPolicy, _ random: SeededGenerator
    ) {
        self.statements = statements
        (self.plan, self.call, self.route, self.retries, self.random) = (plan, call, route, retries, random)
    }

    func attempt() { route.use(call, proceed) }

    private func proceed(on connection: PostgreSQLConnection) {
        guard let (step, elements) = plan.next(after: result.answers, attempt: result.aborts.count) else {
            return connection.attempt("COMMIT", call) { [self] outcome in
                if case .failure(let refusal) = outcome { return abort(refusal, connection) }
                result.isCommitted = true
                call.answer(result)
            }
        }
        let put = elements.count == 1 ? statements.putOne : statements.putTwo
        let statement = step.action == .read ? statements.look : step.action == .append ? statements.extend : put
        let numbers = [step.key] + elements
        if result.answers.isEmpty {
            let first = statement.call(numbers, isPrepared: !connection.isPooled)
            connection.attempt(statements.begin + connection.localSettings + first, call) {
                self.receive($0, connection)
            }
        } else {
            let arguments = numbers.map { withUnsafeBytes(of: $0.bigEndian) { Bytes(copying: $0) } }
            connection.attempt(statement, arguments, call) { self.receive($0, connection) }
        }
        // After the deadline, a transaction that hasn't sent COMMIT is rolled back.
        (call.mayHaveEffect, call.setback) = (false, .notDone(.timedOut, "no answer in time"))
    }

    private func receive(
        _ outcome: Result<PostgreSQLConnection.Rows, PostgreSQLConnection.Refusal>, _ connection: PostgreSQLConnection
    ) {
        switch outcome {
        case .failure(let refusal): abort(refusal, connection)
        case .success(let rows):
            guard let value = Self.value(in: rows.values) else {
                connection.close()
                return connection.refuse(call, .malformed("a row that is no list"))
            }
            result.answers.append(value)
            proceed(on: connection)
        }
    }

    private static func value(in rows: [Bytes]) -> StoredValue? {
        guard let row = rows.first else { return StoredValue() }
        let words = row.text.utf8.split(separator: UInt8(ascii: " "))
        let numbers = words.compactMap { Int64(Substring($0)) }
        guard let length = numbers.first, numbers.count == words.count else { return nil }
        return StoredValue(length: Int(length), elements: Array(numbers.dropFirst()))
    }

    /// The connection has rolled the transaction back.
    private func abort(_ refusal: PostgreSQLConnection.Refusal, _ connection: PostgreSQLConnection) {
        switch refusal.code {
        case "40P01": result.aborts.append(.deadlock)
        // The code is the same for both causes, and the text is English unless the server translates it.
        case "40001": result.aborts.append(refusal.text.contains("concurrent update") ? .writeConflict : .serialization)
        default: return connection.refuse(call, PostgreSQLConnection.failure(refusal))
        }
        result.answers = []
        guard let pause = retries.pause(after: result.aborts, &random) else { return call.answer(result) }
        (call.connection, call.mayHaveEffect) = (nil, false)
        call.hub.after(pause, attempt)
    }
}
