/// Finds how much a bank lets one transfer move, to within half.
struct PieceSize: Sendable {
    private(set) var largest = BankOperation.amountLimit
    private var largestPaid = BankSource.largestAmount
    private var isGrowing = false

    /// Two neighbours must have less than this, for their turns to end within ``SecondTries/mostWaves``.
    var reach: Int64 { isGrowing ? BankOperation.amountLimit : min(500 * largest, BankOperation.amountLimit) }

    mutating func note(paid amount: Int64) {
        largestPaid = max(largestPaid, amount)
        if isGrowing, amount == largest { largest = min(2 * amount, BankOperation.amountLimit - 1) }
    }

    /// Falls back to an amount that has been paid. After the first time, each payment doubles the size.
    ///
    /// - Returns: whether the size has changed.
    mutating func shrink() -> Bool {
        guard largest > largestPaid else { return false }
        isGrowing = largest == BankOperation.amountLimit
        largest = largestPaid
        return true
    }
}
