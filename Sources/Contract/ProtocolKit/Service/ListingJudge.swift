import Verification

/// A judge that can list its history for people, also if that has no form that a checker reads.
package protocol ListingJudge: Sendable {
    /// The operations that it holds, in the words of its counter-examples, and in any order.
    var events: [Counterexample.Event] { get }
}
