import Verification

/// A judge whose counter-examples name each user as `client 7`, `user 7` or `process 7`.
///
/// A runtime replaces these names by those of the users' clients (``ClientNaming``).
package protocol UserNamingJudge: Sendable {
    /// The user that has a number in the judge's counter-examples; nil if that isn't known.
    func user(numbered number: Int) -> Int?
    /// When the answer behind an event was received, in nanoseconds; nil if that isn't known.
    func answerTime(of event: Counterexample.Event) -> UInt64?
}

extension UserNamingJudge {
    /// By default, the judge keeps the numbers with which users were recorded.
    package func user(numbered number: Int) -> Int? { number }

    /// By default, an event ends with its answer.
    package func answerTime(of event: Counterexample.Event) -> UInt64? { event.endNanoseconds }
}
