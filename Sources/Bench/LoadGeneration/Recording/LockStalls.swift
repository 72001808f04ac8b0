/// Tells waits for a stalled lock server from waits for the holds of a lock's other users.
///
/// A release never waits for a hold. So a late release shows a stall, and the holds excuse no wait during it.
struct LockStalls {
    typealias Span = (side: Int, time: Range<UInt64>)

    private static let most = (stalls: 1 << 10, waits: 1 << 16)

    private var patience: UInt64
    private var stalls: [Span] = []
    private var excused: [Span] = []

    init(leastPatienceNanoseconds: UInt64) { patience = leastPatienceNanoseconds }

    /// Records a release, and returns whether it was late.
    mutating func noteRelease(_ span: Span, isAfterFault: Bool) -> Bool {
        if !isAfterFault { patience = max(patience, 2 * UInt64(span.time.count)) }
        guard span.time.count > patience else { return false }
        if stalls.count < Self.most.stalls { stalls.append(span) }
        return true
    }

    /// Records a wait that has counted as met.
    mutating func excuse(_ span: Span) {
        if span.time.count > patience, excused.count < Self.most.waits { excused.append(span) }
    }

    /// The excused waits that met a stall.
    var unexcused: [Span] {
        excused.filter { wait in stalls.contains { $0.side == wait.side && $0.time.overlaps(wait.time) } }
    }
}
