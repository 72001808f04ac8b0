import Deployments
import LoopbackRuntime
import Measurement
import ProtocolKit
import Records
import Synchronization
import UserText

/// Servers of PostgreSQL, and the table that a load has on each.
final class PostgreSQLServers: ServerGroup {
    /// The data that a load keeps.
    enum Schema {
        /// Keys and values, on the one server that takes writes.
        case rows
        /// Nothing but advisory locks, on the one server that takes writes.
        case locks
        /// Accounts, a share on each server.
        case accounts
        /// The lists and registers of transactions, on the one server that takes writes.
        case lists
    }

    /// The state of the server at one address.
    private struct Member {
        /// The quoted name of the table's schema and a dot; empty if `search_path` decides.
        var qualifier = ""
        /// No client connects while the load has this many sessions.
        var sessionLimit = Int.max
        /// No client connects before this time.
        var barredUntil: UInt64 = 0
    }

    private struct State {
        var members: [Member]
        /// The servers that took writes at the start, and hold the load's data.
        var holders: [Int] = []
        /// The servers that have taken writes since, with their identities.
        var primaries: [(server: Int, identity: String)] = []
        var hasPooler = false
        var poolWaits = PoolWaits()
        /// Whether each server takes writes to the same table.
        var isSpread = false
        var warnings: [String] = []
        /// When the growth is measured next.
        var nextLook: UInt64 = 0
    }

    /// The `application_name` of connections that make no load.
    static let controlName = "coordbench"

    let endpoints: [Endpoint]
    let notes = ServerNotes()
    /// The start of the names of the load's connections and prepared transactions.
    let tag: String
    let schema: Schema
    let plan: PlannedTrial
    let allowance: PostgreSQLAllowance
    /// The errors of the servers that a search for leftovers hasn't reached.
    let unreached = Guarded<[Int: String]>([:])
    private let parameters: [[String: String]]
    /// The number in the last connection's name. Ranks begin far apart, so that their names differ.
    private let connections = Atomic(Int.random(in: 0..<1 << 40))
    private let state: Mutex<State>

    init(
        _ endpoints: [Endpoint], _ parameters: [[String: String]], _ plan: PlannedTrial, schema: Schema,
        allowance: PostgreSQLAllowance = PostgreSQLAllowance()
    ) {
        (self.endpoints, self.parameters, self.plan) = (endpoints, parameters, plan)
        (self.schema, self.allowance) = (schema, allowance)
        // A name has at most 63 bytes, and the prefix ends with its random part.
        tag = String((plan.workload.keyPrefix ?? "").suffix(40))
        state = Mutex(State(members: endpoints.map { _ in Member() }))
    }

    var isManaged: Bool { plan.connect.isEmpty }

    /// Whether the addresses are those of a primary and its standbys.
    private var canFailOver: Bool { schema != .accounts && endpoints.count > 1 }

    private var holders: [Int] { state.withLock { $0.holders } }

    /// The servers that take the load's writes now.
    var writers: [Int] { state.withLock { state in state.primaries.last.map { [$0.server] } ?? state.holders } }

    private var isSpread: Bool { state.withLock { $0.isSpread } }

    func setSpread(_ isSpread: Bool) { state.withLock { $0.isSpread = isSpread } }

    var hasPooler: Bool { state.withLock { $0.hasPooler } }

    /// The quoted name of the load's table on a server. Two addresses may lead to one database.
    func table(on server: Int) -> String {
        state.withLock { $0.members[server].qualifier }
            + "\"\(tag)\(schema == .accounts ? "accounts\(server)" : "rows")\""
    }

    /// The condition that a column holds the name of one of the load's connections or prepared transactions.
    func isOwn(_ column: String) -> String { "left(\(column), \(tag.utf8.count)) = '\(tag)'" }

    /// The first half of the number of each advisory lock. It follows from the load's random prefix, which keeps the load
    /// off the locks of applications and of other runs.
    var lockClass: Int32 { tag.utf8.reduce(0) { $0 &* 16_777_619 ^ Int32($1) } & Int32.max | 1 << 30 }

    /// The setting with which a server gives up a wait when its client does.
    var timeLimit: String { "statement_timeout = \(min(max(1, plan.timeoutNanoseconds / 1_000_000), 1 << 30))" }

    // MARK: Connections

    /// A route of the load to the server that takes writes, whichever that is when it connects.
    func route(_ seat: Seat, _ session: PostgreSQLSession) -> Route<PostgreSQLConnection> {
        let route = route(seat, to: order(from: isSpread ? seat.number : holders.first ?? 0), session)
        // Otherwise a timeout could move one client to a promoted standby, while the others stay on the old primary.
        route.prefersFirst = true
        return route
    }

    func route(_ seat: Seat, to servers: [Int], _ session: PostgreSQLSession) -> Route<PostgreSQLConnection> {
        let route = Route<PostgreSQLConnection>(seat, servers: servers) { [self] server in
            let name = "\(tag)\(connections.add(1, ordering: .relaxed).newValue)"
            let connection = connection(seat, to: server, name: name, session)
            connection.objection = { [self] in objection(to: $0, of: server) }
            return connection
        }
        // A server starts a process for each attempt, even while it recovers.
        route.sharesFailures = true
        return route
    }

    /// A route that makes no load, and that any server may take.
    func controlRoute(_ seat: Seat, to server: Int) -> Route<PostgreSQLConnection> {
        Route(seat, servers: [server]) { [self] in connection(seat, to: $0, name: Self.controlName, PostgreSQLSession())
        }
    }

    private func connection(
        _ seat: Seat, to server: Int, name: String, _ session: PostgreSQLSession
    ) -> PostgreSQLConnection {
        let connection = PostgreSQLConnection(
            seat, server: server, parameters: parameters[server], name: name, session: session,
            greeting: isManaged ? nil : PostgreSQLGreeting.query(tag: tag))
        connection.beginPoolWait = { [self] in beginPoolWait() }
        return connection
    }

    /// Why a client must not use a server now.
    ///
    /// - Parameter greeting: nil before the client connects.
    private func objection(to greeting: PostgreSQLGreeting?, of server: Int) -> Failure? {
        let crowded = Failure.notDone(.unreachable, "sessions that the load has given up still wait in the server")
        let now = MonotonicClock.now()
        guard let greeting else { return now < state.withLock({ $0.members[server].barredUntil }) ? crowded : nil }
        guard greeting.takesWrites else { return .notDone(.noLeader, "it takes no writes") }
        note(greeting, of: server)
        // A session that waits for a disk or a synchronous standby doesn't notice that its client has gone.
        return state.withLock { state in
            guard greeting.loadSessions >= state.members[server].sessionLimit else { return nil }
            state.members[server].barredUntil = now + .seconds(1)
            return crowded
        }
    }

    /// Nil without a pooler. All waits end when another primary has shown up.
    private func beginPoolWait() -> PostgreSQLConnection.PoolWait? {
        guard hasPooler else { return nil }
        let number = connections.add(1, ordering: .relaxed).newValue
        let primaries = state.withLock { state in
            state.poolWaits.add(number, at: MonotonicClock.now())
            return state.primaries.count
        }
        return PostgreSQLConnection.PoolWait(
            takesLeave: { [self] in
                state.withLock {
                    $0.primaries.count > primaries || $0.poolWaits.takeLeave(of: number, at: MonotonicClock.now())
                }
            },
            end: { [self] in state.withLock { $0.poolWaits.remove(number) } })
    }

    /// Notes a server that takes writes.
    private func note(_ greeting: PostgreSQLGreeting, of server: Int) {
        state.withLock { state in
            if greeting.isPooled { state.hasPooler = true }
            let isNew = !state.primaries.contains { $0.identity == greeting.identity }
            if isNew, schema != .accounts, !state.isSpread, state.primaries.count < 16 {
                state.primaries.append((server, greeting.identity))
            }
        }
    }

    func attempt(
        _ statements: String, on server: Int, _ control: Control
    ) throws -> Result<[String], PostgreSQLConnection.Refusal> {
        try control.explained(outcome(of: statements, on: server, control), of: server)
    }

    func outcome(
        of statements: String, on server: Int, _ control: Control
    ) -> Result<Result<[String], PostgreSQLConnection.Refusal>, Failure> {
        control.askEach([server], within: .seconds(10)) { _, seat, call in
            self.controlRoute(seat, to: server).use(call) {
                $0.attempt(statements, call) { call.answer($0.map(\.texts)) }
            }
        }[0]
    }

    @discardableResult
    func run(_ statements: String, on server: Int, _ control: Control) throws -> [String] {
        try control.explained(
            attempt(statements, on: server, control).mapError(PostgreSQLConnection.failure), of: server)
    }

    private func greetings(_ control: Control) -> [Result<PostgreSQLGreeting?, Failure>] {
        control.askEach(Array(endpoints.indices), within: .seconds(10)) { server, seat, call in
            self.controlRoute(seat, to: server).use(call) { call.answer($0.greeting) }
        }
    }

    func status(of member: Int, _ seat: Seat, _ outer: Call<MemberStatus>) {
        // As for libpq, some of the hosts may be down. `prepare` names them.
        let call =
            canFailOver
            ? Call<MemberStatus>(seat.hub, started: outer.started) { outer.answer((try? $0.get()) ?? MemberStatus()) }
            : outer
        controlRoute(seat, to: member).use(call) { connection in
            connection.run("SHOW server_version", call) { rows in
                call.answer(MemberStatus(version: rows.texts.first.map { "postgresql \($0.prefix { $0 != " " })" }))
            }
        }
    }

    // MARK: Before the load

    /// A commit that waits for a silent standby outlives its client, and its table can't be seen or dropped meanwhile.
    static let withoutStandbys = "SET LOCAL synchronous_commit = local; "

    func prepare(_ control: Control) throws {
        let servers = try find(control, admits: true)
        let columns =
            switch schema {
            case .rows: "key bytea PRIMARY KEY, value bytea NOT NULL"
            case .lists: "key bigint PRIMARY KEY, length bigint NOT NULL, elements bigint[] NOT NULL"
            case .accounts, .locks: "id int PRIMARY KEY, balance bigint CHECK (balance >= 0)"
            }
        for server in servers where schema != .locks {
            // With room in its page, a row's next version needs no change of the index.
            try run(
                Self.withoutStandbys
                    + "CREATE TABLE IF NOT EXISTS \(table(on: server)) (\(columns)) WITH (fillfactor = 50)", on: server,
                control)
        }
    }

    func join(_ control: Control) throws { _ = try find(control, admits: false) }

    /// Finds the servers that get the load's data.
    ///
    /// - Parameter admits: whether to check that the load does them no harm.
    private func find(_ control: Control, admits: Bool) throws -> [Int] {
        let writable = isManaged ? [] : try writableServers(control)
        for (server, greeting) in writable {
            note(greeting, of: server)
            let shares = writable.count { $0.greeting.identity == greeting.identity }
            // Sessions of a pooler may differ in their `search_path`, so statements name the schema.
            let query = """
                SELECT quote_ident(nspname) || '.' FROM pg_namespace WHERE nspname = current_schema();
                SELECT oid FROM pg_namespace WHERE nspname = current_schema()
                """
            let namespace = try run(query, on: server, control)
            let limit = try sessionLimit(on: server, shares: shares, isPooled: greeting.isPooled, control)
            let member = Member(qualifier: namespace.first ?? "", sessionLimit: limit)
            state.withLock { state in
                for place in canFailOver ? Array(endpoints.indices) : [server] { state.members[place] = member }
            }
            guard admits else { continue }
            try admitLoad(
                on: server, shares: shares, isPooled: greeting.isPooled,
                namespace: namespace.last.flatMap { Int($0) } ?? 0, control)
            try noteSettings(of: server, isPooled: greeting.isPooled, control)
        }
        // Only now is there anything to remove. Even dropping a table that doesn't exist fires event triggers.
        let servers = isManaged ? Array(endpoints.indices) : writable.map(\.server)
        state.withLock { $0.holders = servers }
        return servers
    }

    /// All servers for accounts, and otherwise the first address of the primary.
    private func writableServers(_ control: Control) throws -> [(server: Int, greeting: PostgreSQLGreeting)] {
        var writable: [(server: Int, greeting: PostgreSQLGreeting)] = []
        var silent: [String] = []
        for (server, outcome) in greetings(control).enumerated() {
            do {
                guard let greeting = try control.explained(outcome, of: server), greeting.takesWrites else { continue }
                writable.append((server, greeting))
            } catch  where canFailOver {
                silent.append("\(error)")
            }
        }
        let needsAll = schema == .accounts || isSpread
        let count = needsAll ? writable.count : Set(writable.map(\.greeting.identity)).count
        guard count == (needsAll ? endpoints.count : 1) else {
            let reason =
                "\(count) of the \(endpoints.count) servers take writes, and the load needs "
                + (needsAll ? "all" : "exactly one" + plan.advice(onWriters: count))
                + "; a standby takes none, nor does a role with default_transaction_read_only"
            throw DeploymentError((silent + [reason]).joined(separator: "; "))
        }
        state.withLock { $0.warnings = silent.map { "the load began without \($0)" } }
        return needsAll ? writable : [writable[0]]
    }

    // MARK: During the load

    /// Runs a query on the connection that watches a server; nil if it fails.
    func look(_ query: String, on server: Int, _ control: Control) -> [String]? {
        try? control.ask(server, within: .seconds(2)) { [self] _, call in
            control.kept("\(server)") { controlRoute($0, to: server) }.use(call) {
                // Otherwise each look at a locked table would leave a session waiting.
                $0.run("SET LOCAL lock_timeout = 1000; " + query, call) { call.answer($0.texts) }
            }
        }
    }

    /// Measures the growth of the servers that take writes, once a second.
    func danger(_ control: Control) -> String? {
        let now = MonotonicClock.now()
        guard schema != .locks, now >= state.withLock({ $0.nextLook }) else { return nil }
        state.withLock { $0.nextLook = now + .seconds(1) }
        for server in writers {
            let answers = look(PostgreSQLGrowth.query(table: table(on: server)), on: server, control)
            if let reason = answers.flatMap(PostgreSQLGrowth.init)?.objection(limitBytes: allowance.growthBytes) {
                return "the load on \(plan.connect[server]) was stopped: \(reason)"
            }
        }
        return nil
    }

    // MARK: After the load

    func observe(_ trial: TrialRecord, _ control: Control) -> ServerObservation {
        var seen = ServerObservation()
        let (warnings, primaries) = state.withLock { ($0.warnings, $0.primaries) }
        seen.notes += warnings
        if primaries.count > 1 {
            let hasMoved = Set(primaries.map(\.server)).count > 1
            let named = hasMoved ? primaries[...] : primaries.prefix(1)
            let addresses = named.map { plan.connect[$0.server] }.joined(separator: ", then ")
            let cause =
                hasMoved
                ? "no synchronous standby had" : "weren't synced, or that no synchronous standby had"
            let hasLost = schema != .locks && trial.verdicts.contains { $0.verdict.isViolated }
            seen.notes.append(
                "the primary was restarted or replaced during the trial (\(addresses))"
                    + (hasLost ? "; PostgreSQL may then lose commits that \(cause)" : ""))
        }
        guard let setting = notes.all.first(where: { $0.hasPrefix("deadlock_timeout=") }), !setting.hasSuffix("ms")
        else { return seen }
        seen.notesOnFigures.append(
            "with \(setting), each deadlock holds its transactions up for that long; use a higher --key-count, or "
                + "have a superuser run ALTER ROLE ... SET deadlock_timeout = '10ms'")
        return seen
    }

    func removeData(_ control: Control) throws {
        guard !holders.isEmpty else { return }
        guard !isManaged, schema != .accounts else {
            // A server that is down must not keep the others from being cleaned.
            let outcomes = holders.map { server in Result { try removeData(on: server, control) } }
            for outcome in outcomes { try outcome.get() }
            return
        }
        // A failover may be under way.
        let patience = Patience(nanoseconds: canFailOver && schema != .locks ? .seconds(10) : 0) {
            control.isCancelled()
        }
        repeat {
            var isRemoved = false
            for case (let server, .success(let greeting?)) in greetings(control).enumerated() where greeting.takesWrites
            {
                note(greeting, of: server)
                try removeData(on: server, control)
                isRemoved = true
            }
            if isRemoved || schema == .locks { return }
            Pause.milliseconds(200)
        } while !patience.isOver
        throw DeploymentError("no server takes writes")
    }

    private func removeData(on server: Int, _ control: Control) throws {
        // A pooler's sessions serve other clients too, so they must end their work by themselves.
        for _ in 0..<100 where !hasPooler {
            let ending = "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE \(isOwn("application_name"))"
            if try run(ending, on: server, control).isEmpty { break }
            Pause.milliseconds(10)
        }
        guard schema != .locks else { return }
        let prepared =
            "SELECT quote_literal(gid) FROM pg_prepared_xacts WHERE \(isOwn("gid")) AND database = current_database()"
        // A session may still prepare a transaction, which keeps the table locked until the next round.
        let drop = Self.withoutStandbys + "SET LOCAL lock_timeout = 500; DROP TABLE IF EXISTS \(table(on: server))"
        for _ in 0..<20 {
            for name in try run(prepared, on: server, control) {
                _ = try attempt("ROLLBACK PREPARED \(name)", on: server, control)
            }
            guard case .failure(let refusal) = try attempt(drop, on: server, control) else { return }
            guard refusal.isLockTimeout else { break }
        }
        try run(drop, on: server, control)
    }
}
