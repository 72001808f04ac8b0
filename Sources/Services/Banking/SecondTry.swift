import Verification

/// A transfer after the load.
///
/// Each attempt has an id of its own: 32 bits for the try's number, a mark that no id of the load has, the try's copy
/// and purpose, and 16 bits for the wave. The number is mixed with the run's ``BankSource/salt(_:)``.
struct SecondTry: Sendable {
    enum Purpose: UInt8 { case repetition, overdraft, drain, funding, refund, race }

    /// What all attempts at one try share.
    struct Key: Hashable {
        let purpose: Purpose
        let number: UInt32

        init(_ purpose: Purpose, _ number: UInt32) {
            self.purpose = purpose
            self.number = number
        }

        init(_ attempt: TransferRecord, salt: UInt32) {
            purpose = Purpose(rawValue: UInt8(truncatingIfNeeded: attempt.transaction >> 16)) ?? .repetition
            number = UInt32(attempt.transaction >> 32) ^ salt
        }
    }

    private static let mark: UInt64 = 1 << 31

    let key: Key
    let from: UInt32
    let to: UInt32
    var receivers: UInt16 = 1
    let amount: Int64
    /// Every second copy pays this account instead.
    var otherPayee: UInt32?

    /// How many attempts go out at the same time.
    var copies: UInt64 { key.purpose == .race ? UInt64(Races.payments) : 1 }

    var accounts: [UInt32] { [from] + Array(to..<to + UInt32(receivers)) }

    func operations(inWave wave: UInt16, salt: UInt32) -> [BankOperation] {
        let lowerHalf = Self.mark | UInt64(key.purpose.rawValue) << 16 | UInt64(wave)
        let upperHalf = UInt64(key.number ^ salt) << 32
        return (0..<copies).map {
            let payee = $0 % 2 == 0 ? to : otherPayee ?? to
            return .transfer(
                id: upperHalf | lowerHalf | $0 << 24, from: from, to: payee, count: receivers, amount: amount)
        }
    }

    static func isAttempt(_ transfer: TransferRecord) -> Bool { transfer.transaction & mark != 0 }
    static func wave(of attempt: TransferRecord) -> Int { Int(UInt16(truncatingIfNeeded: attempt.transaction)) }
}
