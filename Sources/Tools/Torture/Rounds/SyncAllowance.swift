import ProtocolKit

/// How slow the syncs of a system's rounds may be.
///
/// A node may sync a thousand files when it recovers. With slow syncs it would then seem to stay out.
struct SyncAllowance {
    private static let range = 2...20
    private static let longestRound = UInt64.seconds(25)

    private var most = range.lowerBound
    /// The rounds with slow syncs that were proved correct, less the others.
    private var balance = 0

    /// The longest delay of a sync; 0 if the system has been too slow with any.
    var milliseconds: Int { balance > -2 ? most : 0 }

    /// Takes a round with slow syncs. At worst, its time grows in proportion to their delay.
    mutating func note(milliseconds: Int, roundNanoseconds: UInt64, isProved: Bool) {
        balance += isProved ? 1 : -1
        let bearable = milliseconds * Int(Self.longestRound) / Int(max(1, roundNanoseconds))
        if bearable < milliseconds {
            most = max(Self.range.lowerBound, min(most, bearable))
        } else if isProved {
            most = min(Self.range.upperBound, max(most, bearable))
        }
    }
}
