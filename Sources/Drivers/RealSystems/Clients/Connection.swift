/// A connection to one server in any protocol. It is ready after its handshake, and ends once.
class Connection {
    let seat: Seat
    /// The server's position among the trial's addresses.
    let server: Int
    private(set) var isOpen = true
    private(set) var isReady = false
    private var isDirty = false
    /// Names a server that isn't among those addresses, behind its errors.
    var errorSuffix = ""
    var onReady: (() -> Void)?
    var onEnd: ((Failure) -> Void)?

    init(_ seat: Seat, server: Int) {
        self.seat = seat
        self.server = server
    }

    /// Begins to connect.
    func open() throws(Failure) {}
    /// Hands queued output to the socket.
    func flush() {}
    /// Frees the socket and the protocol's state.
    func release() {}
    /// Forgets the requests without an answer, and returns their work.
    func takeUnanswered() -> [Pending] { [] }

    /// Is called when an answer hasn't come in time.
    func giveUp(_ failure: Failure) { end(failure) }

    final func becomeReady() {
        isReady = true
        onReady?()
    }

    /// Takes no work until it becomes ready again.
    final func suspend() { isReady = false }

    final func flushLater() {
        guard !isDirty else { return }
        isDirty = true
        seat.hub.flushLater(self)
    }

    final func flushNow() {
        isDirty = false
        if isOpen { flush() }
    }

    /// Notes that work awaits an answer here.
    final func carry(_ work: Pending) {
        (work.connection, work.mayHaveEffect) = (self, true)
        let isOnlyServer = work.destination == .unsent || work.destination == .node(server)
        work.destination = isOnlyServer && errorSuffix.isEmpty ? .node(server) : .unknown
    }

    /// Counts a server's error, and fails the work with it.
    final func refuse(_ work: Pending, _ failure: Failure) {
        seat.hub.note(failure.text + errorSuffix, of: server)
        work.fail(failure)
    }

    /// Ends the connection, and counts the reason as an error.
    final func end(_ failure: Failure) {
        // What the server didn't say itself stands in parentheses.
        let isSilent = [.timedOut, .unreachable, .disconnected].contains(failure.error)
        let text = failure.text + errorSuffix
        if isOpen { seat.hub.note(isSilent ? "(\(text))" : text, of: server) }
        close(failure)
    }

    /// Ends the connection. Requests without an answer may have taken effect.
    final func close(_ failure: Failure = .unknown(.disconnected, "the client closed the connection")) {
        guard isOpen else { return }
        let (ended, unanswered) = (onEnd, takeUnanswered())
        discard()
        ended?(failure)
        let lost = Failure.unknown(failure.isUnknown ? failure.error : .disconnected, failure.text)
        for work in unanswered { work.fail(lost) }
    }

    /// Ends the connection without telling its users.
    final func discard() {
        guard isOpen else { return }
        (isOpen, isReady, onReady, onEnd) = (false, false, nil, nil)
        _ = takeUnanswered()
        release()
        seat.remove(self)
    }
}
