import ProtocolKit

/// A client's side of its session: the server in use, and until when the session is known to be alive.
struct RecipeSession: Sendable {
    /// An announcement or renewal that isn't answered yet.
    private struct Question {
        /// The request's sequence number.
        var sending: UInt32
        var sentAt: UInt64
        var milliseconds: UInt64
    }

    /// Why a server is left.
    enum Departure {
        /// The server redirected the client to another server.
        case redirected(NodeID)
        /// The server knows no leader.
        case noLeader
        /// The server is unresponsive, or the connection has ended.
        case lost
    }

    private static let mostRefusals = 10

    private let members: [NodeID]
    private(set) var server: NodeID
    private(set) var sender = SessionSender.none
    /// Whether the server has answered the session's announcement, so that commands can follow.
    private(set) var isAttached = false
    /// How long the session should live after a command: as long as the longest lease that a user has asked for.
    private var wantedMilliseconds = UInt64(StoreLimits.sessionMilliseconds.lowerBound)
    /// The session timeout that a server has confirmed.
    private var milliseconds = UInt64(0)
    /// The send time of the last confirmed renewal, and the time until which it keeps the session alive.
    private var renewedAt = UInt64(0)
    private var aliveUntil = UInt64(0)
    private var question: Question?
    /// How long a server may take to answer an announcement. It doubles with each silent server, so that a distant one
    /// has enough time.
    private var patience: UInt64
    /// How often in a row the server knew no leader.
    private var refusals = 0
    private let shortestPatience: UInt64

    init(members: [NodeID], preferred: NodeID, timeoutNanoseconds: UInt64) {
        precondition(members.contains(preferred), "the preferred server is one of the members")
        self.members = members
        server = preferred
        shortestPatience = max(timeoutNanoseconds / 10, 1)
        patience = shortestPatience
    }

    // MARK: The session's own commands

    /// The command that opens the session, announces it to another server, or keeps it alive.
    mutating func command(sending: UInt32, at now: UInt64) -> StoreCall {
        question = Question(sending: sending, sentAt: now, milliseconds: wantedMilliseconds)
        if sender.session == .none { return StoreCall(code: SessionCommand.open, number: Int64(wantedMilliseconds)) }
        if !isAttached { sender.connection = min(sender.connection + 1, SessionSender.largestConnection) }
        return StoreCall(code: SessionCommand.renew, sender: sender, number: Int64(wantedMilliseconds))
    }

    /// Whether a session command is outstanding.
    var isAsking: Bool { question != nil }

    /// Whether `sending` is the number of the outstanding session command.
    func awaits(_ sending: UInt32) -> Bool { question?.sending == sending }

    /// Handles the answer to the outstanding session command. If that opened the session, `number` is its ID.
    mutating func confirm(_ number: Int64) {
        guard let answered = question.take() else { return }
        if sender.session == .none {
            sender = SessionSender(session: SessionID(UInt64(clamping: number)), connection: 0)
        }
        isAttached = true
        patience = shortestPatience
        refusals = 0
        milliseconds = answered.milliseconds
        noteRenewal(sentAt: answered.sentAt)
    }

    /// Records a confirmed renewal. Counting from the send time is safe, because the server counts from the later
    /// arrival.
    ///
    /// Durations are reduced by 0.2 % to allow for clock drift.
    mutating func noteRenewal(sentAt: UInt64) {
        renewedAt = max(renewedAt, sentAt)
        aliveUntil = max(aliveUntil, sentAt + milliseconds * 998_000)
    }

    // MARK: Time

    /// Raises the session timeout to cover a lease. It takes effect once the server is informed.
    mutating func prolong(toMilliseconds lease: UInt32) { wantedMilliseconds = max(wantedMilliseconds, UInt64(lease)) }

    /// Whether a longer timeout must be sent to the server before other commands.
    var mustTell: Bool { isAttached && max(milliseconds, question?.milliseconds ?? 0) < wantedMilliseconds }

    /// Whether the session is known to be alive.
    func isAlive(at now: UInt64) -> Bool { now < aliveUntil }

    /// The time from `moment` to the last confirmed renewal, in microseconds.
    func microseconds(since moment: UInt64) -> UInt64 {
        renewedAt > moment ? (renewedAt - moment) / 1_000 * 998 / 1_000 : 0
    }

    /// A third of the session timeout. ZooKeeper's clients renew their session after one third, and leave a server that
    /// stays silent for another third.
    var third: UInt64 { (isAttached ? milliseconds : wantedMilliseconds) * 1_000_000 / 3 }

    /// Whether it is time to keep the session alive.
    func isRenewalDue(at now: UInt64) -> Bool { isAttached && !isAsking && now >= renewedAt + third }

    /// Whether the server hasn't answered for too long.
    mutating func isSilent(at now: UInt64) -> Bool {
        guard let question, now >= question.sentAt + (isAttached ? third : patience) else { return false }
        if !isAttached { patience = min(2 * patience, .seconds(60)) }
        return true
    }

    // MARK: Servers

    /// Continues the session at another server, or later at the same one.
    ///
    /// - Returns: whether that server can be asked at once.
    mutating func leaveServer(because reason: Departure) -> Bool {
        let wasServed = isAttached
        detach()
        switch reason {
        case .redirected(let leader) where leader != server && members.contains(leader):
            server = leader
            return true
        case .noLeader:
            // An election is short, so the client stays for a while.
            refusals += 1
            guard refusals >= Self.mostRefusals else { return false }
        case .redirected, .lost: break
        }
        refusals = 0
        let place = members.firstIndex(of: server) ?? 0
        server = members[(place + 1) % members.count]
        return wasServed
    }

    private mutating func detach() {
        isAttached = false
        question = nil
    }

    /// The session has ended; the next command opens another.
    mutating func forget() {
        sender = .none
        aliveUntil = 0
        detach()
    }
}
