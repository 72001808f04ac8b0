/// Computes remainders modulo a fixed divisor, with two multiplications instead of a division.
@usableFromInline
struct FixedDivisor: Sendable {
    @usableFromInline let divisor: UInt64
    /// 2⁶⁴ divided by the divisor, rounded down.
    @usableFromInline let reciprocal: UInt64

    /// Precomputes the reciprocal of `divisor`, which must be at least 2.
    init(_ divisor: UInt64) {
        precondition(divisor >= 2)
        self.divisor = divisor
        reciprocal = .max / divisor
    }

    /// `number % divisor`. The estimated quotient is right or one too small, since the reciprocal is too small by less
    /// than 1.
    @inlinable
    func remainder(of number: UInt64) -> UInt64 {
        let rest = number &- number.multipliedFullWidth(by: reciprocal).high &* divisor
        return rest >= divisor ? rest &- divisor : rest
    }
}
