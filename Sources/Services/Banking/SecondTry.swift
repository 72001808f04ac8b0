import Verification

/// A transfer after the load. Each attempt at it has an id of its own.
struct SecondTry: Sendable {
    static let mostWaves = 64

    /// These bits of an id mark a second try, one that drains, and its wave.
    private static let mark: UInt64 = 1 << 31
    private static let drainMark: UInt64 = 1 << 30
    private static let waveShift = 24
    private static let waveBits = UInt64(mostWaves - 1) << waveShift

    /// The id without the wave, which all attempts share.
    let key: UInt64
    let from: UInt32
    let to: UInt32
    let receivers: UInt16
    let amount: Int64

    init(repeating transfer: TransferRecord) {
        key = Self.key(of: transfer) | Self.mark
        (from, to) = (transfer.from, transfer.to)
        (receivers, amount) = (transfer.receivers, transfer.amount)
    }

    init(draining account: UInt32, of balance: Int64, into partner: UInt32) {
        key = UInt64(account) | Self.mark | Self.drainMark
        (from, to) = (account, partner)
        (receivers, amount) = (1, balance)
    }

    var payees: Range<UInt32> { to..<to + UInt32(receivers) }

    func operation(inWave wave: Int) -> BankOperation {
        .transfer(id: key | UInt64(wave) << Self.waveShift, from: from, to: to, count: receivers, amount: amount)
    }

    static func isAttempt(_ transfer: TransferRecord) -> Bool { transfer.transaction & mark != 0 }
    static func isDrain(_ attempt: TransferRecord) -> Bool { attempt.transaction & drainMark != 0 }
    static func key(of attempt: TransferRecord) -> UInt64 { attempt.transaction & ~waveBits }
    static func wave(of attempt: TransferRecord) -> Int { Int((attempt.transaction & waveBits) >> waveShift) }
}
