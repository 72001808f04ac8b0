import Banking
import ProtocolKit

/// A client of a bank whose accounts are spread over servers of PostgreSQL. The client is the coordinator of its
/// transfers, and keeps its decisions in memory.
///
/// A transfer locks its accounts by server and then by number, so transfers never deadlock. It prepares on one server
/// after the other, and then commits on all at once. Reads take no snapshot across servers.
final class PostgreSQLBank {
    private typealias Routes = [Route<PostgreSQLConnection>]

    /// A transfer's changes on one server.
    private struct Branch {
        let server: Int
        /// The arguments of the statement that changes a balance, for each account.
        let moves: [[Int64]]
        /// The quoted name of its prepared transaction.
        let name: String
        /// The connection on which it was to be prepared; nil until then.
        var session: (name: String, isPooled: Bool)?
    }

    private let hub: ClientHub
    private let servers: PostgreSQLServers
    /// For each server, the statement that changes a balance.
    private let moves: [PostgreSQLStatement]
    private let pool: Pool<Routes>
    /// For each server, the connection that ends branches whose own connection has failed.
    private let resolvers: [Pool<Route<PostgreSQLConnection>>]
    private var count: Int { servers.endpoints.count }

    init(_ seat: Seat, of servers: PostgreSQLServers, inFlight: Int) {
        (hub, self.servers) = (seat.hub, servers)
        let moves = servers.endpoints.indices.map(servers.table).map { table in
            PostgreSQLStatement("move", [.int, .bigint]) {
                "UPDATE \(table) SET balance = balance + \($0[1]) WHERE id = \($0[0])"
            }
        }
        self.moves = moves
        pool = Pool(limit: inFlight) {
            moves.enumerated().map { server, move in
                servers.route(seat, to: [server], PostgreSQLSession(settings: [servers.timeLimit], statements: [move]))
            }
        }
        resolvers = servers.endpoints.indices.map { server in Pool(limit: 1) { servers.controlRoute(seat, to: server) }
        }
    }

    func perform(_ operation: BankOperation, _ call: Call<BankResult>) {
        switch operation {
        case .transfer(let id, let from, let to, let payees, let amount):
            let changes = [(from, -amount * Int64(payees))] + (to..<to + UInt32(payees)).map { ($0, amount) }
            transfer(branches(of: changes.sorted { $0.0 < $1.0 }, id: id), call)
        case .audit:
            onEach(call) {
                "SELECT coalesce(sum(balance), 0) FROM \(self.servers.table(on: $0))"
            } then: {
                .values($0.flatMap { $0 })
            }
        case .balances(let first, let length):
            // The locks wait for transfers whose outcome hasn't reached the server yet.
            let rows = "WHERE id >= \(first) AND id < \(first + length) ORDER BY id FOR SHARE"
            onEach(call) {
                "SELECT balance FROM \(self.servers.table(on: $0)) \(rows)"
            } then: { lists in
                var rest = lists.map { $0[...] }
                let values = (first..<first + length).compactMap { rest[Int($0) % lists.count].popFirst() }
                return values.count == Int(length) ? .values(values) : nil
            }
        case .open(let first, let length, let balance):
            onEach(call) { [self] server in
                """
                INSERT INTO \(servers.table(on: server)) SELECT id, \(balance)
                FROM generate_series(\(first), \(first + length - 1)) AS id WHERE id % \(count) = \(server)
                ON CONFLICT DO NOTHING
                """
            } then: { _ in
                .committed
            }
        }
    }

    /// Runs a statement on one server after the other, and answers with what their rows amount to.
    ///
    /// - Parameter result: returns nil to try again, since another client may still be opening the accounts.
    private func onEach(
        _ call: Call<BankResult>, _ statement: @escaping (_ server: Int) -> String,
        then result: @escaping ([[Int64]]) -> BankResult?
    ) {
        pool.lend(to: call) { routes in
            func next(_ lists: [[Int64]]) {
                guard lists.count < routes.count else {
                    return result(lists).map(call.answer) ?? call.fail(.notDone(.overloaded, "accounts are missing"))
                }
                routes[lists.count].use(call) { connection in
                    connection.transact(statement(lists.count), call) { result in
                        switch result {
                        case .success(let rows): next(lists + [rows.texts.compactMap { Int64($0) }])
                        case .failure(let refusal): connection.refuse(call, PostgreSQLConnection.failure(refusal))
                        }
                    }
                }
            }
            next([])
        }
    }

    private func branches(of changes: [(account: UInt32, amount: Int64)], id: UInt64) -> [Branch] {
        (0..<count).compactMap { server in
            let own = changes.filter { Int($0.account) % count == server }.map { [Int64($0), $1] }
            return own.isEmpty ? nil : Branch(server: server, moves: own, name: "'\(servers.tag)\(id):\(server)'")
        }
    }

    private func changes(of branch: Branch, on connection: PostgreSQLConnection) -> String {
        branch.moves.map { moves[branch.server].call($0, isPrepared: !connection.isPooled) }.joined()
    }

    private func transfer(_ branches: [Branch], _ call: Call<BankResult>) {
        guard branches.count > 1 else {
            return pool.lend(to: call) { routes in
                routes[branches[0].server].use(call) { connection in
                    connection.transact(self.changes(of: branches[0], on: connection), call) { result in
                        guard case .failure(let refusal) = result else { return call.answer(.committed) }
                        if refusal.isOverdraft { return call.answer(.aborted(.insufficientFunds)) }
                        connection.refuse(call, PostgreSQLConnection.failure(refusal))
                    }
                }
            }
        }
        // A second attempt would use the names of the first, which may not be rolled back yet.
        call.restart = nil
        pool.take(for: call) { self.prepare(0, of: branches, $0, call) }
    }

    // MARK: Two-phase commit

    /// The call has no effect until the decision, so it can fail or expire before that.
    private func prepare(_ place: Int, of all: [Branch], _ routes: Routes, _ call: Call<BankResult>) {
        guard !call.isOver else { return end("ROLLBACK", all.prefix(place), routes) { _ in } }
        guard place < all.count else {
            call.mayHaveEffect = true
            return end("COMMIT", all[...], routes) { failure in
                if let failure { call.fail(.unknown(failure.error, failure.text)) } else { call.answer(.committed) }
            }
        }
        var branch = all[place]
        let step = hub.background { [self] failure in
            if branch.session != nil, failure.isUnknown { resolve("ROLLBACK", branch) }
            end("ROLLBACK", all.prefix(place), routes) { _ in call.fail(.notDone(failure.error, failure.text)) }
        }
        step.onLateEffect = { [self] _, _ in resolve("ROLLBACK", branch) }
        routes[branch.server].use(step) { [self] connection in
            branch.session = (connection.name, connection.isPooled)
            let changes = changes(of: branch, on: connection)
            // `BEGIN` takes in the statements before it. So an overdraft leaves no open transaction, which a pooler in
            // statement mode would refuse.
            let body =
                connection.isPooled
                ? "SET LOCAL application_name = '\(connection.name)'; \(changes) BEGIN;" : "BEGIN; \(changes)"
            connection.transact("\(body) PREPARE TRANSACTION \(branch.name)", step) { [self] result in
                if case .failure(let refusal) = result, !refusal.isOverdraft {
                    return connection.refuse(step, PostgreSQLConnection.failure(refusal))
                }
                step.finish()
                if case .success = result { return prepare(place + 1, of: all, routes, call) }
                end("ROLLBACK", all.prefix(place), routes) { _ in call.answer(.aborted(.insufficientFunds)) }
            }
        }
    }

    /// Commits or rolls back prepared branches, and gives the connections back. `then` gets a failure if a branch is
    /// left to be resolved.
    private func end(
        _ verb: String, _ branches: ArraySlice<Branch>, _ routes: Routes, then: @escaping (Failure?) -> Void
    ) {
        var left = branches.count + 1
        var trouble: Failure?
        func countDown() {
            left -= 1
            guard left == 0 else { return }
            pool.give(routes)
            then(trouble)
        }
        for branch in branches {
            let step = hub.background { [self] failure in
                trouble = failure
                resolve(verb, branch)
                countDown()
            }
            routes[branch.server].use(step) { connection in
                connection.run("\(verb) PREPARED \(branch.name)", step) { _ in
                    step.finish()
                    countDown()
                }
            }
        }
        countDown()
    }

    /// Repeats a decision until the server has it. A session that may still prepare the branch is ended first. A
    /// pooler's session serves other clients too, so it is only awaited.
    private func resolve(_ verb: String, _ branch: Branch, isRepeat: Bool = false) {
        let (name, isPooled) = branch.session ?? (" ", false)
        let ending =
            "SELECT \(isPooled ? "pid" : "pg_terminate_backend(pid)") FROM pg_stat_activity WHERE application_name = '\(name)'"
        // A pooler may still pass on a query whose client has gone.
        if isPooled, !isRepeat { hub.after(hub.timeout) { self.resolve(verb, branch, isRepeat: true) } }
        hub.insist { [resolvers] work in
            resolvers[branch.server].lend(to: work) { route in
                route.use(work) { connection in
                    connection.run(ending, work) { sessions in
                        guard sessions.values.isEmpty else {
                            return work.fail(.notDone(.overloaded, "its session lives"))
                        }
                        connection.attempt("\(verb) PREPARED \(branch.name)", work) { result in
                            // 42704: the transaction has been ended already, or was never prepared.
                            if case .failure(let refusal) = result, refusal.code != "42704" {
                                return connection.refuse(work, PostgreSQLConnection.failure(refusal))
                            }
                            work.finish()
                        }
                    }
                }
            }
        }
    }
}

extension PostgreSQLConnection {
    /// Runs statements as one transaction.
    ///
    /// Behind a pooler it waits for a lock only briefly, and then begins again. Otherwise waiters could fill the pool,
    /// and keep out both the `COMMIT PREPARED` that they wait for and all other clients.
    fileprivate func transact(_ statements: String, _ work: Pending, then: @escaping (Result<Rows, Refusal>) -> Void) {
        guard isPooled else { return attempt(statements, work, then: then) }
        attempt("\(localSettings) SET LOCAL lock_timeout = 50; \(statements)", work) { [self] result in
            guard case .failure(let refusal) = result, refusal.isLockTimeout else { return then(result) }
            transact(statements, work, then: then)
        }
    }
}

extension PostgreSQLConnection.Refusal {
    /// Whether the check of a balance has failed.
    fileprivate var isOverdraft: Bool { code == "23514" }
}
