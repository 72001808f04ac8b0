/// A judge that can tell whether a refusal was true if the operation is sent again when nothing else is under way.
package protocol DoubtingJudge {
    /// The operations to send after the epilogue, each once, in at most two waves. The first ends before the second begins.
    var secondTries: [[any Sendable]] { get }
}
