/// The verdict on a history that is judged in pieces.
///
/// A vacuous piece, such as one without contention, affects the verdict only if all pieces are vacuous.
package struct PieceVerdict: Sendable {
    private var judged: Verdict?
    private var vacuous: Verdict?

    package init() {}

    /// Adds the verdict of a piece.
    ///
    /// - Parameter isVacuous: whether the verdict is unknown only because the piece could not have shown a fault.
    package mutating func add(_ verdict: Verdict, isVacuous: Bool) {
        if isVacuous {
            vacuous = vacuous ?? verdict
        } else {
            judged = judged?.combined(with: verdict) ?? verdict
        }
    }

    /// Whether a piece could have shown a fault but was not judged to the end.
    package var isUndecided: Bool { judged?.isUnknown ?? false }

    /// The verdict on all pieces.
    package var verdict: Verdict { judged ?? vacuous ?? .unknown(reason: "nothing was checked") }
}
