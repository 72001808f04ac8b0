import Verification

/// A transfer after the load.
///
/// Each attempt has an id of its own. The upper half has the try's number, mixed with the run's ``BankSource/salt(_:)``.
/// The lower half has a mark that no id of the load has, the wave and the purpose. It grows from wave to wave, because
/// a bank may refuse ids that are 64 behind the newest. A try's copies differ in the lowest bits of both halves, because
/// a bank may pick a worker by either.
struct SecondTry: Sendable {
    enum Purpose: UInt8 { case repetition, overdraft, drain, funding, refund, race, lure, relay }

    /// What all attempts at one try share.
    struct Key: Hashable {
        let purpose: Purpose
        let number: UInt32

        init(_ purpose: Purpose, _ number: UInt32) {
            self.purpose = purpose
            self.number = number
        }

        init(_ attempt: TransferRecord, salt: UInt32) {
            purpose = SecondTry.purpose(ofID: attempt.transaction) ?? .repetition
            number = (UInt32(attempt.transaction >> 32) ^ salt) >> 1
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
    var delayNanoseconds: UInt64 = 0

    /// How many attempts go out at the same time.
    var copies: UInt64 { key.purpose == .race ? UInt64(Races.payments) : 1 }

    var cost: Int64 { amount * Int64(receivers) }

    var accounts: [UInt32] { [from] + Array(to..<to + UInt32(receivers)) }

    func operations(inWave wave: UInt16, salt: UInt32) -> [BankOperation] {
        let lowerHalf = Self.mark | UInt64(wave) << 5 | UInt64(key.purpose.rawValue) << 2
        return (0..<copies).map {
            let upperHalf = UInt64((key.number << 1 | UInt32($0 / 2)) ^ salt) << 32
            let payee = $0 % 2 == 0 ? to : otherPayee ?? to
            return .transfer(
                id: upperHalf | lowerHalf | $0, from: from, to: payee, count: receivers, amount: amount)
        }
    }

    static func isAttempt(id: UInt64) -> Bool { id & mark != 0 }
    static func wave(of attempt: TransferRecord) -> Int { Int(UInt16(truncatingIfNeeded: attempt.transaction >> 5)) }
    static func purpose(ofID id: UInt64) -> Purpose? { Purpose(rawValue: UInt8(id >> 2 & 7)) }
}

extension BankOperation {
    /// Whether a client must not send it again after a failure. A second attempt would cover an overdraft by the first.
    package var isSentOnce: Bool {
        guard case .transfer(let id, _, _, _, _) = self else { return false }
        return SecondTry.isAttempt(id: id) && SecondTry.purpose(ofID: id) == .lure
    }
}
