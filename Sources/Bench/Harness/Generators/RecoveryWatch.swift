import LoadGeneration

/// Follows the load after its window, and tells for which kinds of operation the service is back.
struct RecoveryWatch {
    /// The answers in a row that each kind needs.
    private let needed: [String: UInt64]
    /// Each kind's counts at the end of its latest turn with a failure.
    private var atFailure: [String: OvertimeCount]
    private(set) var served: Set<String> = []

    /// - Parameter earlier: the counts of turns that it hasn't followed.
    init(needing needed: [String: UInt64], after earlier: [String: OvertimeCount] = [:]) {
        self.needed = needed
        atFailure = earlier
    }

    var isOver: Bool { served.count == needed.count }

    /// Takes the counts of all turns so far.
    ///
    /// - Parameter isIdle: whether every operation has ended. One that still waits may be about to fail.
    mutating func note(_ counts: [String: OvertimeCount], isIdle: Bool) {
        served = []
        for (kind, least) in needed {
            guard let count = counts[kind] else { continue }
            if count.failed > atFailure[kind]?.failed ?? 0 { atFailure[kind] = count }
            let inARow = count.answered - (atFailure[kind]?.answered ?? 0)
            let isBack = least == 1 ? count.answered > 0 : isIdle && inARow >= least
            if isBack { served.insert(kind) }
        }
    }
}
