import ProtocolKit

/// Why a request got no result, and whether it may have taken effect. Verdicts rest on that difference.
struct Failure: Error {
    let error: OperationError
    /// The server's own words, or the reason why the connection ended.
    let text: String
    /// Whether the request may have taken effect, or may still do so.
    let isUnknown: Bool
    /// Whether a server is there and keeps this client out, for its login, its certificate or its protocol.
    var isRefusal: Bool

    init(error: OperationError, text: String, isUnknown: Bool) {
        (self.error, self.text, self.isUnknown) = (error, text, isUnknown)
        isRefusal = error == .rejected || error == .malformedAnswer
    }

    func asRefusal(if isRefusal: Bool = true) -> Failure {
        var failure = self
        failure.isRefusal = isRefusal
        return failure
    }

    /// The request certainly had no effect.
    static func notDone(_ error: OperationError, _ text: String) -> Failure {
        Failure(error: error, text: text, isUnknown: false)
    }

    /// The request may have taken effect.
    static func unknown(_ error: OperationError, _ text: String) -> Failure {
        Failure(error: error, text: text, isUnknown: true)
    }

    /// The server's bytes are no answer in its protocol.
    static func malformed(_ text: String) -> Failure { .unknown(.malformedAnswer, text) }

    /// Whether the text is that of a server that runs, even if the connection has failed.
    var hasServersWords: Bool {
        ["etcdserver: ", "FATAL: ", "HTTP 429", "LOADING ", "BUSY ", "MASTERDOWN ", "ERR "].contains(
            where: text.contains)
    }

    /// Whether the same request can be sent again, and may then succeed.
    var isPassing: Bool { !isUnknown && [.noLeader, .overloaded, .unreachable].contains(error) }
}
