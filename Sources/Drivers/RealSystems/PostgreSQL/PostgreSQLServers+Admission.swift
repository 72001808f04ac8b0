import Deployments
import ProtocolKit
import Records
import UserText

/// The checks of a running server before a load. They only read.
extension PostgreSQLServers {
    private var users: Int { plan.clients * plan.inFlight }

    /// The size of a pool that the user has named, unless it has more sessions than the load has users.
    private var smallPool: Int? { allowance.poolSize.flatMap { $0 <= users ? $0 : nil } }

    /// One connection watches the server's growth.
    private var watchers: Int { schema == .locks ? 0 : 1 }

    private func refusal(by server: Int, _ reason: String) -> DeploymentError {
        DeploymentError("\(plan.connect[server]): \(reason)")
    }

    /// Throws if the load would harm the server's other clients.
    ///
    /// - Parameter shares: how many of the load's addresses lead to this server.
    func admitLoad(on server: Int, shares: Int, isPooled: Bool, namespace: Int, _ control: Control) throws {
        if schema != .locks { try checkSideEffects(on: server, namespace: namespace, control) }
        try checkConnections(on: server, shares: shares, isPooled: isPooled, control)
        if isPooled { try checkPooler(of: server, control) }
        guard schema == .accounts else { return }
        for quota in try quotas([PostgreSQLQuota.preparedTransactions], on: server, control) {
            if let reason = quota.objection(toUsers: shares * users, extra: 0) { throw refusal(by: server, reason) }
        }
    }

    /// A pooler doesn't tell the size of its pool, and may open a session for each client. It keeps them after the load.
    private func checkConnections(on server: Int, shares: Int, isPooled: Bool, _ control: Control) throws {
        let pool = isPooled ? smallPool : nil
        // The pool's open sessions count as others', since they look like direct ones from the pooler's host.
        for quota in try connectionQuotas(on: server, control) {
            guard
                let reason = quota.objection(
                    toUsers: shares * (pool ?? users), extra: pool == nil ? shares * watchers : 0)
            else { continue }
            let advice = "; if the pooler opens fewer sessions, say so: '\(plan.systemName)[pool-size=N]'"
            throw refusal(by: server, reason + (isPooled && pool == nil && schema != .locks ? advice : ""))
        }
    }

    /// The number of the load's sessions from which on no client connects. All users may connect at once just below it.
    func sessionLimit(on server: Int, shares: Int, isPooled: Bool, _ control: Control) throws -> Int {
        let users = (isPooled ? smallPool : nil) ?? users
        let room = try connectionQuotas(on: server, control).map(\.room).min() ?? 0
        let needed = shares * (users + watchers)
        // The stakes of locks and the check of a bank have sessions of their own.
        let ample = schema == .locks || schema == .accounts ? Int.max : needed + shares * max(users / 2, 8)
        return max(needed, min(ample, room - shares * users))
    }

    private func connectionQuotas(on server: Int, _ control: Control) throws -> [PostgreSQLQuota] {
        let isOwn = "\(isOwn("application_name")) OR application_name = '\(Self.controlName)'"
        return try quotas(PostgreSQLQuota.connections(isOwn: isOwn), on: server, control)
    }

    private func quotas(
        _ sources: [PostgreSQLQuota.Source], on server: Int, _ control: Control
    ) throws -> [PostgreSQLQuota] {
        let query = sources.map { "SELECT (\($0.limit)) AS allowed; SELECT (\($0.used)) AS used;" }.joined()
        let numbers = try run(query, on: server, control).compactMap { Int($0) }
        guard numbers.count == 2 * sources.count else { throw refusal(by: server, "it doesn't tell its limits") }
        return sources.enumerated().map {
            PostgreSQLQuota(name: $1.name, limit: numbers[2 * $0], used: numbers[2 * $0 + 1])
        }
    }

    private func checkSideEffects(on server: Int, namespace: Int, _ control: Control) throws {
        let answers = try run(
            "SHOW server_version_num;" + PostgreSQLGrowth.query(table: table(on: server)), on: server, control)
        guard let version = answers.first.flatMap({ Int($0) }),
            let growth = PostgreSQLGrowth(Array(answers.dropFirst()))
        else { throw refusal(by: server, "it doesn't tell its version and the size of its log") }
        let effects = PostgreSQLSideEffect.all(
            namespace: namespace, version: version, prepares: schema == .accounts, allowance)
        for effect in effects {
            let names = try run(effect.query, on: server, control).sorted().joined(separator: ", ")
            if !names.isEmpty { throw refusal(by: server, effect.explain(Printable.line(String(names.prefix(400))))) }
        }
        if let reason = growth.objection(limitBytes: allowance.growthBytes) { throw refusal(by: server, reason) }
    }

    private func checkPooler(of server: Int, _ control: Control) throws {
        let spare = max(2, users / 10)
        let count = users + watchers + spare
        let pooling: PostgreSQLPooling
        do {
            pooling = try control.ask(server, within: .seconds(60)) { seat, call in
                PostgreSQLPoolerProbe(count: count, call) { self.controlRoute(seat, to: server) }.start()
            }
        } catch {
            throw DeploymentError(
                "\(error); it is a pooler, and doesn't serve \(count) clients at once, of which \(spare) are left to "
                    + "others; lower --clients or --in-flight, or raise its limit of clients or its pool's size")
        }
        notes.add("pooler=\(pooling.rawValue)")
        let direct = "connect to the server itself, or to a pool in"
        if schema == .locks, pooling != .session {
            throw refusal(
                by: server,
                "it is a pooler in transaction or statement mode, and postgresql-lock needs a session for each user; "
                    + "\(direct) session mode")
        }
        guard schema == .lists, pooling != .session else { return }
        do {
            let _: Bool = try control.ask(server) { seat, call in
                self.controlRoute(seat, to: server).use(call) { connection in
                    connection.run("BEGIN", call) { _ in connection.run("ROLLBACK", call) { _ in call.answer(true) } }
                }
            }
        } catch {
            throw DeploymentError(
                "\(error); postgresql-txn needs transactions, which a pooler in statement mode refuses; \(direct) "
                    + "transaction mode")
        }
    }

    /// Notes the settings that bear on the figures and the verdict.
    func noteSettings(of server: Int, isPooled: Bool, _ control: Control) throws {
        let names =
            ["fsync", "synchronous_commit", "synchronous_standby_names", "default_transaction_isolation"]
            + (schema == .lists ? ["deadlock_timeout"] : [])
        for (name, value) in zip(names, try run(names.map { "SHOW \($0);" }.joined(), on: server, control)) {
            if !value.isEmpty { notes.add("\(name)=\(Printable.line(String(value.prefix(200))))") }
        }
        notes.add("protocol=\(isPooled ? "unprepared" : "prepared")")
    }
}
