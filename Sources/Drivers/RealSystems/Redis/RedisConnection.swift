import ByteCoding
import Deployments
import LoopbackRuntime
import ProtocolKit
import RESP

/// A connection to Redis or to a Sentinel. Answers come in the order of the commands.
final class RedisConnection: StreamConnection {
    /// The purpose of a connection.
    enum Purpose {
        /// Questions about the topology, which need no database.
        case guide
        /// Questions to what may be a Sentinel, which gets the login only if it asks for one.
        case sentinel
        case data
        /// Data on a server that Sentinel has named, and that may have been demoted since.
        case primary
    }

    private struct Request: @unchecked Sendable {  // confined to the loop
        let work: Pending?
        let then: (RESPValue) -> Void
    }

    /// A slot map may have a range for each slot.
    private static let limits = RESPLimits(arguments: 1 << 14)

    private let login: ServerLogin
    private let purpose: Purpose
    /// Whether the server is among ``RedisNodes/lockServers``.
    var hasServedLocks = false
    private var awaited = Fifo<Request>()

    init(_ seat: Seat, to node: RedisNode, login: ServerLogin, for purpose: Purpose) {
        (self.login, self.purpose) = (login, purpose)
        super.init(seat, server: node.server, at: node.endpoint)
    }

    override var protocolName: String { "the Redis protocol" }

    override func begin() {
        // The password goes to no server of another kind.
        ask(["PING"], nil) { [self] answer in
            // A Sentinel has users of its own, and often none.
            if purpose == .sentinel, case .simple = answer { return becomeReady() }
            for command in login.commands where [.data, .primary].contains(purpose) || command[0] == "AUTH" {
                ask(command, nil) { [self] answer in
                    guard case .error(let line) = answer, !line.text.contains("without any password") else { return }
                    let advice =
                        (purpose == .primary ? "the address takes the primary's password, and " : "")
                        + "a Sentinel's own password goes into \(ServerPasswords.sentinelVariable)"
                    end(.notDone(.rejected, "it refuses the login: \(shown(line)); \(advice)"))
                }
            }
            ask([purpose == .primary ? "ROLE" : "PING"], nil, then: takeGreeting)
        }
    }

    private func takeGreeting(_ answer: RESPValue) {
        switch answer {
        case .error(let line) where line.text.hasPrefix("NOAUTH"):
            end(.notDone(.rejected, "it wants a password; set REDISCLI_AUTH to it"))
        // After a failed snapshot, a server refuses only PING and writes.
        case .error(let line) where line.text.hasPrefix("MISCONF") && [.guide, .sentinel].contains(purpose):
            becomeReady()
        case .error(let line) where !line.text.hasPrefix("NOPERM"): end(.notDone(.noLeader, shown(line)))
        case .array(let role) where role.first != .bulk("master"):
            end(.notDone(.noLeader, "it is no longer the primary"))
        default: becomeReady()
        }
    }

    func shown(_ line: Bytes) -> String { ServerLogin.shown(line.text, login: login) }

    func ask(_ words: [String], _ work: Pending?, then: @escaping (RESPValue) -> Void) {
        send(work, then: then) { output in
            output.writeArrayHeader(words.count)
            for word in words { output.writeBulk(Bytes(word)) }
        }
    }

    /// Sends a command. `then` gets its answer, which may be an error.
    func send(_ work: Pending?, then: @escaping (RESPValue) -> Void, _ command: (inout ByteWriter) -> Void) {
        if let work { carry(work) }
        awaited.append(Request(work: work, then: then))
        write(command)
    }

    override func receive(_ input: UnsafeRawBufferPointer) throws(Failure) -> Int {
        guard isReady || "+-:$*".utf8.contains(input[0]) else { throw .malformed("binary data") }
        let parsed: (value: RESPValue, consumed: Int)?
        do {
            parsed = try RESPValue.parse(input, limits: Self.limits)
        } catch {
            throw .malformed("\(error)")
        }
        guard let (value, bytes) = parsed else { return 0 }
        guard let request = awaited.popFirst() else { throw .unknown(.disconnected, "it answered unasked") }
        if request.work?.isOver != true { request.then(value) }
        return bytes
    }

    override func takeUnanswered() -> [Pending] {
        defer { awaited = Fifo() }
        return awaited.all.compactMap(\.work)
    }
}
