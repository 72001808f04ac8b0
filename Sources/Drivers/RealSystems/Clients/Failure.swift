import ProtocolKit

/// Why a request got no result, and whether it may have taken effect. Verdicts rest on that difference.
struct Failure: Error {
    let error: OperationError
    /// The server's own words, or the reason why the connection ended.
    let text: String
    /// Whether the request may have taken effect, or may still do so.
    let isUnknown: Bool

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

    /// Whether the same request can be sent again, and may then succeed.
    var isPassing: Bool { !isUnknown && [.noLeader, .overloaded, .unreachable].contains(error) }
}
