import Banking
import ByteCoding
import Deployments
import LoopbackRuntime
import Measurement
import ProtocolKit
import Transactional

/// Sends each of a system file's requests once before any load, so that a mistake in the file isn't taken for a fault of
/// the system. It uses keys of its own.
struct SelfTest {
    struct Attempts: Sendable {
        var count = 0
        /// Since when the nodes have given answers that don't fit the file; nil if the last attempt got none.
        var misfitSince: UInt64?
    }

    private struct Setback: Error {
        let text: String
        let node: Int
        /// Whether the node has answered, with something that the file doesn't expect.
        let isMisfit: Bool
    }

    private typealias Outcome = Result<Reply, Failure>

    private let servers: DescribedServers
    private let control: Control
    private let number: Int
    private let transcript = Transcript()
    /// The node that has served the first write.
    private var home = 0
    /// Whether its key may exist.
    private var hasWritten = false

    /// Throws an error that shows the request and its answer. It is a ``LastingTrouble`` once the nodes have given
    /// such answers for a sixth of the time that they have to start.
    static func run(on servers: DescribedServers, _ control: Control, _ attempts: inout Attempts) throws {
        attempts.count += 1
        var test = SelfTest(servers: servers, control: control, number: attempts.count)
        let start = MonotonicClock.now()
        do {
            switch servers.system.file.service {
            case .store: try test.testStore()
            case .lock: try test.testLock()
            case .ring: preconditionFailure("a ring has no servers")
            case .bank: try test.testBank()
            case .lists: try test.testTransactions(.append)
            case .registers: try test.testTransactions(.write)
            }
        } catch {
            attempts.misfitSince = error.isMisfit ? attempts.misfitSince ?? start : nil
            var text = servers.adapters.value?.describe(error.node, error.text) ?? error.text
            if servers.system.file.portsOnHosts != nil {
                text += "\n  on hosts, a server must admit clients that don't come from its loopback address"
            }
            // Each attempt has another key.
            let isLittering = test.hasWritten && servers.layout == nil
            if isLittering { text += "\n  the key \(servers.prefix)\(test.name) may be left on the servers" }
            let misfit = attempts.misfitSince.map { MonotonicClock.now() - $0 } ?? 0
            let member = servers.adapters.value == nil ? error.node : nil
            if isLittering || misfit > servers.system.file.startNanoseconds / 6 {
                throw LastingTrouble(text, of: member)
            }
            let address = servers.layout == nil ? member.map { servers.request.plan.connect[$0] + " " } : nil
            throw DeploymentError((address ?? "") + text)
        }
    }

    /// A Maelstrom node has no file that could be wrong, so the judge decides whether its answers are right.
    private var checksMeaning: Bool { !servers.system.isMaelstrom }
    private var isHTTP: Bool { servers.system.http != nil }
    private var name: Bytes { Bytes("p\(number)") }

    // MARK: Services

    private mutating func testStore() throws(Setback) {
        let (values, verbs) = ((1...3).map { servers.values.sample(3 * number + $0) }, servers.system.verbs)
        defer { if hasWritten, servers.layout == nil { removeKey() } }
        try expect(
            try askAny(Request(.get, name)), [.missing],
            "that key was never written" + (isHTTP ? "; name this answer under missing:" : ", which is error 20"))
        hasWritten = true
        try expectDone(try askAny(Request(.put, name, value: values[0])), "a write must succeed")
        try readEverywhere(values[0])
        if !checksMeaning { findDeputies(writing: values[0]) }
        if isHTTP { findRedirections(writing: values[0]) }
        if verbs.contains(.cas) {
            var request = Request(.cas, name, value: values[2])
            request.expected = values[1]
            try expect(ask(request, at: home), [.conflict], "the key has another value" + advice(on: "mismatch"))
            request.expected = values[0]
            try expectDone(ask(request, at: home), "the key has the expected value")
        }
        if verbs.contains(.create) {
            try expect(
                ask(Request(.create, name, value: values[1]), at: home), [.conflict],
                "the key exists" + advice(on: "mismatch"))
        }
        guard verbs.contains(.delete) else { return }
        try expectDone(ask(Request(.delete, name), at: home), "the key exists")
        if servers.layout == nil { try awaitRemoval() }
        guard servers.request.plan.workload.mix.kinds.contains("delete") else { return }
        try expect(ask(Request(.delete, name), at: home), [.missing], "the key was deleted before")
    }

    /// A delete that removes nothing would leave all of a load's keys on running servers.
    private func awaitRemoval() throws(Setback) {
        let patience = Patience(nanoseconds: .seconds(2), isCancelled: control.isCancelled)
        var outcome = ask(Request(.get, name), at: home)
        while (try? outcome.get()) != .missing, !patience.isOver {
            Pause.milliseconds(20)
            outcome = ask(Request(.get, name), at: home)
        }
        try expect(outcome, [.missing], "the key was deleted, and the load's keys would stay likewise")
    }

    private mutating func removeKey() {
        guard servers.system.verbs.contains(.delete) else { return }
        _ = ask(Request(.delete, name), at: home)
        hasWritten = (try? ask(Request(.get, name), at: home).get()) != .missing
    }

    /// Some nodes drop the requests that they can't serve. A write before the load must not time out, since it can't be repeated.
    private func findDeputies(writing value: Bytes) {
        for node in servers.endpoints.indices where node != home {
            _ = ask(Request(.put, name, value: value), at: node, within: .seconds(1))
            servers.deputies.update { $0[node] = transcript.answer == nil ? home : nil }
        }
    }

    /// Lets the carriers learn which nodes redirect writes, so that the load's first writes don't stay in doubt.
    private func findRedirections(writing value: Bytes) {
        let key = Bytes(name.text + "r")
        let leavesNothing = servers.layout == nil && servers.system.verbs.contains(.delete)
        for node in servers.endpoints.indices where node != home {
            _ = ask(Request(leavesNothing ? .delete : .put, key, value: value), at: node, within: .seconds(1))
        }
    }

    /// A node may refuse a read, or show the write a little later.
    private func readEverywhere(_ value: Bytes) throws(Setback) {
        let patience = Patience(nanoseconds: servers.system.file.startNanoseconds / 6, isCancelled: control.isCancelled)
        let write = isHTTP ? transcript.request.split(separator: " ").prefix(2).joined(separator: " ") : "a write"
        for node in servers.endpoints.indices where checksMeaning {
            var outcome = ask(Request(.get, name), at: node)
            while (try? outcome.get()) == .missing, !patience.isOver {
                Pause.milliseconds(20)
                outcome = ask(Request(.get, name), at: node)
            }
            if case .failure(let failure) = outcome, failure.error != .malformedAnswer, transcript.answer != nil,
                node != home
            {
                continue
            }
            let isAbsent = (try? outcome.get()) == .missing
            let cause =
                !isAbsent
                ? (isHTTP ? "; value: names a field of a JSON answer" : "")
                : node == home ? "" : "; are the nodes one cluster?"
            try expect(
                outcome, [.done(value)],
                "node \(home) has taken '\(value[0..<min(20, value.count)])…' by \(write)\(cause)")
        }
    }

    private mutating func testLock() throws(Setback) {
        var (first, second) = (Request(.acquire, name), Request(.acquire, name))
        (first.owner, first.leaseMilliseconds) = ("test-1", max(10_000, servers.millisecondsOfProbedLease))
        (second.owner, second.leaseMilliseconds) = ("test-2", servers.millisecondsOfProbedLease)
        let grant = try askAny(first)
        guard case .success(.done(let token)) = grant else { throw setback(grant, "the lock is free") }
        let release = CarriedLocks.release(of: first, token: token)
        var isReleased = false
        defer { if !isReleased { _ = ask(release, at: home) } }
        if servers.system.promise == "fenced", CarriedLocks.number(ofToken: token) == nil {
            throw setback(
                grant, "a fenced lock needs a number as its token" + (isHTTP ? "; token: names its field" : ""))
        }
        // A server may keep a request waiting while the lock is held.
        let again = ask(second, at: home, within: .milliseconds(500))
        if transcript.answer != nil { try expect(again, [.conflict], "the lock is held" + advice(on: "busy")) }
        isReleased = true
        try expectDone(ask(release, at: home), "that owner holds the lock")
    }

    private mutating func testTransactions(_ action: TransactionPlan.Action) throws(Setback) {
        // The keys of a load have another number in bits 28 and 29.
        let key = (Int64.random(in: 0..<1 << 22) << 30 | 3 << 28 | Int64(number)) & servers.keyMask
        let steps = [
            CarriedTransactions.Step(action: .read, key: key), .init(action: action, key: key, element: 1),
            .init(action: .read, key: key),
        ]
        let outcome = try askAny(CarriedTransactions.request(steps))
        guard case .success(.done(let json)) = outcome else { throw setback(outcome, "no other transaction runs") }
        let values = CarriedTransactions.values(in: json, of: steps)
        guard values == nil || values?.first != [] || (checksMeaning && values?.last != [1]) else { return }
        throw setback(outcome, "the answer must repeat the steps, each read with what it has found, or with null")
    }

    /// Any other request would change the bank's money.
    private mutating func testBank() throws(Setback) {
        let outcome = try askAny(CarriedBank.request(.audit))
        if case .success(let reply) = outcome, CarriedBank.result(of: .audit, in: reply) != nil { return }
        throw setback(outcome, "the answer needs total, a whole number that is 0 without accounts")
    }

    // MARK: Requests

    private func ask(_ request: Request, at node: Int, within limit: UInt64 = .seconds(3)) -> Outcome {
        control.askEach([node], within: limit) { [servers, transcript] node, seat, call in
            let carrier = servers.carrier(for: seat, home: node, isOfLoad: false)
            carrier.transcript = transcript
            carrier.send(request, call, then: call.answer)
        }[0]
    }

    /// Tries the nodes until one replies. A request that may have taken effect isn't repeated, unless that does no harm.
    private mutating func askAny(_ request: Request) throws(Setback) -> Outcome {
        var first: Setback?
        // Each attempt begins with another node.
        for node in servers.order(from: request.verb == .put ? home : number - 1) {
            let outcome = ask(request, at: node)
            guard case .failure(let failure) = outcome else {
                home = node
                return outcome
            }
            if first?.isMisfit != true { first = setback(outcome, "") }
            if failure.isUnknown, request.verb == .acquire || request.verb == .txn { break }
        }
        throw first ?? Setback(text: "has no nodes", node: 0, isMisfit: false)
    }

    private func advice(on key: String) -> String {
        isHTTP ? "; name this answer under \(key):" : ", which is error 22"
    }

    private func expect(_ outcome: Outcome, _ replies: [Reply], _ reason: String) throws(Setback) {
        if case .success(let reply) = outcome, replies.contains(reply) || !checksMeaning { return }
        throw setback(outcome, reason)
    }

    private func expectDone(_ outcome: Outcome, _ reason: String) throws(Setback) {
        if case .success(.done) = outcome { return }
        try expect(outcome, [], reason)
    }

    private func setback(_ outcome: Outcome, _ reason: String) -> Setback {
        var (answer, reason, isMisfit) = (transcript.answer ?? "none", reason, true)
        if case .failure(let failure) = outcome {
            isMisfit =
                transcript.answer != nil && !failure.isPassing && [.rejected, .malformedAnswer].contains(failure.error)
            if transcript.answer == nil { answer = "none (\(failure.text))" }
            let isOwn = transcript.answer == nil || failure.text.hasPrefix("HTTP") || failure.text.hasPrefix("error")
            reason = !isOwn ? failure.text : isMisfit ? reason : ""
            if reason.isEmpty, isMisfit {
                reason =
                    isHTTP ? "the system file gives this answer no meaning, such as ok or not-done" : "it must succeed"
            }
            isMisfit = isMisfit || failure.error == .malformedAnswer
        }
        let lines = [("request", transcript.request), ("answer ", answer), ("but    ", reason)].filter { !$1.isEmpty }
        return Setback(
            text: "failed the self-test" + lines.map { "\n  \($0)  \($1)" }.joined(), node: transcript.node,
            isMisfit: isMisfit)
    }
}
