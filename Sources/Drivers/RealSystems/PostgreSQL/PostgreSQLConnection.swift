import ByteCoding
import CClientLibraries
import CLinux
import Glibc
import LoopbackRuntime

private var pq: LibPQFunctions { _read { yield Library.libPQ.functions } }

/// A connection to PostgreSQL with one query at a time, on libpq.
final class PostgreSQLConnection: Connection {
    struct Rows {
        /// The first column of all rows of all statements.
        var values: [Bytes] = []
        /// The rows that the last statement has changed.
        var changed: Int64 = 0

        var texts: [String] { values.map(\.text) }
    }

    /// An error that the server has raised.
    struct Refusal: Error {
        /// The SQLSTATE; empty for an error of libpq.
        let code: String
        let text: String

        var isLockTimeout: Bool { code == "55P03" }
        var isMissingTable: Bool { code == "42P01" }
    }

    /// Its place among the ``PoolWaits``.
    struct PoolWait {
        /// Whether it should end without its answer now.
        let takesLeave: () -> Bool
        let end: () -> Void
    }

    private static let lookNanoseconds = UInt64.milliseconds(250)

    /// The `application_name` of a direct connection.
    let name: String
    /// Returns why the connection must not be used. It is asked before connecting, and again with the greeting.
    var objection: (PostgreSQLGreeting?) -> Failure? = { _ in nil }
    /// Begins a wait for an overdue answer; returns nil unless the server is behind a pooler.
    var beginPoolWait: () -> PoolWait? = { nil }
    /// Nil for a managed server.
    private(set) var greeting: PostgreSQLGreeting?
    /// Whether other clients may get the server's session. Then nothing must outlast a transaction.
    private(set) var isPooled = false
    /// The statements with which a transaction gets the settings; empty if the session has them.
    private(set) var localSettings = ""
    private let parameters: [String: String]
    private let session: PostgreSQLSession
    private let greetingQuery: String?
    private var handle: OpaquePointer?
    private var watched: (socket: Int32, slot: Int)?
    private var isConnected = false
    private var isWriting = false
    private var awaited: (work: Pending?, then: (Result<Rows, Refusal>) -> Void)?
    private var poolWait: PoolWait?
    private var poolWaits = 0
    /// That of the work whose statement is overdue.
    private var onLateEffect: ((Bytes, Int) -> Void)?
    private var outcome = Result<Rows, Refusal>.success(Rows())
    /// The arguments of a statement as libpq takes them. All statements use the same memory.
    private var joined: [UInt8] = []
    private var starts = [UnsafePointer<CChar>?](repeating: nil, count: mostArguments)
    private var lengths = [Int32](repeating: 0, count: mostArguments)

    /// - Parameter greeting: the query of ``PostgreSQLGreeting``; nil if the connection is known to be direct.
    init(
        _ seat: Seat, server: Int, parameters: [String: String], name: String, session: PostgreSQLSession,
        greeting: String?
    ) {
        (self.parameters, self.name, self.session, greetingQuery) = (parameters, name, session, greeting)
        super.init(seat, server: server)
    }

    // MARK: Connecting

    override func open() throws(Failure) {
        if let failure = objection(nil) { throw failure }
        // The greeting tells whether a host is the primary. Only libpq knows the hosts of a service or of `PGHOST`.
        let hasHost = parameters["host"] != nil || parameters["hostaddr"] != nil
        let pairs = parameters.merging(["target_session_attrs": hasHost ? "any" : "read-write"]) { $1 }
            .merging(SocketDetour(parameters)?.parameters ?? [:]) { $1 }
        let (keys, values) = (pairs.keys.map { strdup($0) } + [nil], pairs.values.map { strdup($0) } + [nil])
        defer { for text in keys + values { free(text) } }
        handle = pq.PQconnectStartParams(keys.map { UnsafePointer($0) }, values.map { UnsafePointer($0) }, 0)
        guard pq.PQstatus(handle) != CONNECTION_BAD else { throw .notDone(.unreachable, lastError) }
        _ = pq.PQsetNoticeProcessor(handle, { _, _ in }, nil)
        try watch(CLINUX_WRITABLE)
    }

    private func watch(_ interest: UInt32) throws(Failure) {
        let socket = pq.PQsocket(handle)
        if pq.PQstatus(handle) == CONNECTION_STARTED { try SocketDetour(parameters)?.replace(socket) }
        do {
            let slot = try seat.hub.loop.watch(socket, interest: interest) { _, _, _ in
                do throws(Failure) {
                    if self.isConnected { try self.exchange() } else { try self.goOnConnecting() }
                } catch {
                    self.end(error)
                }
            }
            watched = (socket, slot)
        } catch {
            throw .notDone(.unreachable, "\(error)")
        }
    }

    private func unwatch() {
        if let (socket, slot) = watched.take() { seat.hub.loop.unwatch(socket, slot: slot) }
    }

    private func goOnConnecting() throws(Failure) {
        // libpq may go on with another socket.
        unwatch()
        switch pq.PQconnectPoll(handle) {
        case PGRES_POLLING_READING: try watch(CLINUX_READABLE)
        case PGRES_POLLING_WRITING: try watch(CLINUX_WRITABLE)
        case PGRES_POLLING_OK:
            isConnected = true
            if let tell = seat.hub.onHandshake, !hasOlderOpenSSL {
                tell(self, OpaquePointer(pq.PQsslStruct(handle, "OpenSSL")))
            }
            _ = pq.PQsetnonblocking(handle, 1)
            try watch(CLINUX_READABLE)
            if let greetingQuery { handshake(greetingQuery, then: greet) } else { setUp() }
        default:
            let text = lastError
            throw Failure.notDone(.unreachable, text).asRefusal(if: Self.refusals.contains(where: text.contains))
        }
    }

    /// libpq gives no code for a connection that has failed. These words are about the login, and not the server.
    private static let refusals = [
        "password", "authentication", "pg_hba.conf", "does not exist", "permi", "certificate", "support SSL",
    ]

    private func greet(_ rows: Rows) {
        guard let greeting = PostgreSQLGreeting(rows.texts, announced: pq.PQbackendPID(handle)) else {
            return end(.malformed("it doesn't answer as PostgreSQL does"))
        }
        (self.greeting, isPooled) = (greeting, greeting.isPooled)
        endPoolWait()
        if let failure = objection(greeting) { return end(failure) }
        guard isPooled else { return setUp() }
        localSettings = session.localSettings
        becomeReady()
    }

    private func setUp() { handshake(session.setUp(named: name)) { [self] _ in becomeReady() } }

    private func handshake(_ statements: String, then: @escaping (Rows) -> Void) {
        attempt(statements, nil) { [self] result in
            switch result {
            case .success(let rows): then(rows)
            case .failure(let refusal): end(Self.failure(refusal))
            }
        }
    }

    private var lastError: String {
        let text = Self.text(pq.PQerrorMessage(handle)).split(whereSeparator: \.isWhitespace).joined(
            separator: " ")
        return text.firstRange(of: " failed: ").map { String(text[$0.upperBound...]) } ?? text
    }

    private static func text(_ string: UnsafeMutablePointer<CChar>?) -> String {
        string.map { String(cString: $0) } ?? ""
    }

    // MARK: Queries

    /// Runs statements, and hands an error to `then` too. A failed transaction has been rolled back by then.
    func attempt(_ statements: String, _ work: Pending?, then: @escaping (Result<Rows, Refusal>) -> Void) {
        expect(work, then)
        didSend(pq.PQsendQuery(handle, statements))
    }

    /// Runs statements. An error fails the work.
    func run(_ statements: String, _ work: Pending, then: @escaping (Rows) -> Void) {
        attempt(statements, work, then: failing(work, then))
    }

    /// Runs one of the session's statements, with arguments and results in binary form. An error fails the work.
    func execute(
        _ statement: PostgreSQLStatement, _ arguments: [Bytes], _ work: Pending, then: @escaping (Rows) -> Void
    ) {
        attempt(statement, arguments, work, then: failing(work, then))
    }

    /// Runs one of the session's statements likewise, and hands an error to `then` too.
    func attempt(
        _ statement: PostgreSQLStatement, _ arguments: [Bytes], _ work: Pending,
        then: @escaping (Result<Rows, Refusal>) -> Void
    ) {
        expect(work, then)
        joined.removeAll(keepingCapacity: true)
        for argument in arguments { argument.withUnsafeBytes { joined += $0 } }
        // An empty array may have no address, and libpq takes that for NULL.
        joined.append(0)
        let status = joined.withUnsafeBytes { region in
            var next = region.baseAddress?.assumingMemoryBound(to: CChar.self)
            for (place, argument) in arguments.enumerated() {
                starts[place] = next
                lengths[place] = Int32(argument.count)
                next = next?.advanced(by: argument.count)
            }
            let count = Int32(arguments.count)
            // The unnamed statement travels with its arguments, so both reach the same session.
            return isPooled
                ? pq.PQsendQueryParams(handle, statement.text, count, statement.types, starts, lengths, Self.binary, 1)
                : pq.PQsendQueryPrepared(handle, statement.name, count, starts, lengths, Self.binary, 1)
        }
        didSend(status)
    }

    private static let mostArguments = 3
    private static let binary = [Int32](repeating: 1, count: mostArguments)

    private func failing(_ work: Pending, _ then: @escaping (Rows) -> Void) -> (Result<Rows, Refusal>) -> Void {
        { [self] result in
            switch result {
            case .success(let rows): then(rows)
            case .failure(let refusal): refuse(work, Self.failure(refusal))
            }
        }
    }

    private func expect(_ work: Pending?, _ then: @escaping (Result<Rows, Refusal>) -> Void) {
        if let work { carry(work) }
        (awaited, outcome) = ((work, then), .success(Rows()))
    }

    private func didSend(_ status: Int32) {
        guard status == 1, case let left = pq.PQflush(handle), left >= 0 else {
            return end(.unknown(.disconnected, lastError))
        }
        guard isWriting != (left == 1), let (socket, slot) = watched else { return }
        isWriting = left == 1
        seat.hub.loop.change(socket, slot: slot, interest: CLINUX_READABLE | (isWriting ? CLINUX_WRITABLE : 0))
    }

    private func exchange() throws(Failure) {
        guard pq.PQconsumeInput(handle) == 1 else { throw .unknown(.disconnected, lastError) }
        if isWriting { didSend(1) }
        while isOpen, awaited != nil, pq.PQisBusy(handle) == 0 {
            guard let result = pq.PQgetResult(handle) else { return try finishQuery() }
            take(result)
            pq.PQclear(result)
        }
    }

    private func take(_ result: OpaquePointer) {
        guard case .success(var rows) = outcome else { return }
        guard [PGRES_TUPLES_OK, PGRES_COMMAND_OK].contains(pq.PQresultStatus(result)) else {
            let field = { (letter: Unicode.Scalar) in
                pq.PQresultErrorField(result, Int32(letter.value)).map { String(cString: $0) }
            }
            outcome = .failure(Refusal(code: field("C") ?? "", text: field("M") ?? lastError))
            return
        }
        for row in 0..<pq.PQntuples(result) {
            let (start, count) = (pq.PQgetvalue(result, row, 0), pq.PQgetlength(result, row, 0))
            rows.values.append(Bytes(copying: UnsafeRawBufferPointer(start: start, count: Int(count))))
        }
        rows.changed = pq.PQcmdTuples(result).map { atoll($0) } ?? 0
        outcome = .success(rows)
    }

    private func finishQuery() throws(Failure) {
        guard pq.PQstatus(handle) == CONNECTION_OK else { throw .unknown(.disconnected, lastError) }
        guard let (work, then) = awaited.take(), work?.isOver != true else { return }
        if let work, case .failure(let refusal) = outcome, refusal.code == "25006" {
            // The server no longer takes writes. The next connection looks for one that does.
            let failure = Failure.notDone(.noLeader, Self.failure(refusal).text)
            end(failure)
            return work.fail(failure)
        }
        guard pq.PQtransactionStatus(handle) == PQTRANS_INERROR else { return then(outcome) }
        attempt("ROLLBACK", work) { [outcome] _ in then(outcome) }
    }

    /// Classes an error by appendix A of the manual. An ordinary error rolls the transaction back. One that ends the
    /// session or the server may come after the commit.
    static func failure(_ refusal: Refusal) -> Failure {
        let text = refusal.code.isEmpty ? refusal.text : "\(refusal.text) (\(refusal.code))"
        switch refusal.code {
        case "40001", "40P01": return .notDone(.overloaded, text)
        case "42501" where !text.contains("must be owner"):
            return .notDone(.rejected, "\(text); ?options=-csearch_path%3DNAME chooses a schema in which it may create")
        case "57014", "55P03": return .notDone(.timedOut, text)
        case _ where ["0A", "22", "23", "25", "26", "42", "54", "55"].contains(refusal.code.prefix(2)):
            return .notDone(.rejected, text)
        default: return .unknown(.rejected, text)
        }
    }

    override func takeUnanswered() -> [Pending] { awaited.take()?.work.map { [$0] } ?? [] }

    override func release() {
        unwatch()
        endPoolWait()
        if let handle = handle.take() { pq.PQfinish(handle) }
    }

    // MARK: Timeouts behind a pooler

    override func giveUp(_ failure: Failure) {
        guard isOpen, poolWait == nil else { return }
        guard isConnected, pq.PQtransactionStatus(handle) == PQTRANS_ACTIVE, let wait = beginPoolWait() else {
            return end(failure)
        }
        seat.hub.note("(\(failure.text))", of: server)
        poolWait = wait
        poolWaits += 1
        lookAtPoolWait(number: poolWaits)
        // A greeting goes on as usual.
        guard isReady else { return }
        suspend()
        onLateEffect = awaited?.work?.onLateEffect
        awaited = (nil, { [self] _ in resume() })
    }

    private func lookAtPoolWait(number: Int) {
        seat.hub.after(Self.lookNanoseconds) { [self] in
            guard number == poolWaits, let poolWait else { return }
            if poolWait.takesLeave() { close() } else { lookAtPoolWait(number: number) }
        }
    }

    private func resume() {
        guard pq.PQtransactionStatus(handle) == PQTRANS_IDLE else {
            return attempt("ROLLBACK", nil) { _ in self.resume() }
        }
        endPoolWait()
        becomeReady()
    }

    private func endPoolWait() {
        poolWait.take()?.end()
        guard let undo = onLateEffect.take(), !seat.hasLeft else { return }
        seat.hub.after(0) { [server] in undo(Bytes(), server) }
    }
}
