/// A judge that can tell whether a refusal was true if the operation is sent again when nothing else is under way.
package protocol DoubtingJudge {
    /// The operations to send after the epilogue, each once. A wave begins when the judge has recorded the one before.
    ///
    /// - Returns: an empty list after the last wave.
    func secondTries(inWave wave: Int) -> [any Sendable]
}
