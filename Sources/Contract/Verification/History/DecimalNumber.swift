/// A number as it was written, in full precision: `digits` · 10^`exponent`.
struct DecimalNumber {
    /// Larger exponents are refused. No store holds such numbers, and sums of them could overflow.
    static let largestExponent = 1_000_000_000

    private var isNegative = false
    /// The digits without leading or trailing zeros; empty for 0.
    private var digits: ArraySlice<UInt8> = []
    private var exponent = 0
    /// Whether it was written with a point or an exponent.
    private(set) var isFloat = false
    /// Whether the exponent is beyond ``largestExponent``.
    private(set) var isOutOfRange = false

    /// Reads an optional sign, digits, an optional fraction and an optional exponent; `nil` for anything else.
    init?(_ text: some Collection<UInt8>) {
        var rest = Array(text)[...]
        if let sign = rest.first, sign == UInt8(ascii: "-") || sign == UInt8(ascii: "+") {
            isNegative = sign == UInt8(ascii: "-")
            rest.removeFirst()
        }
        var all = Array(Self.digits(&rest))
        if all.isEmpty { return nil }
        if rest.first == UInt8(ascii: ".") {
            rest.removeFirst()
            isFloat = true
            let fraction = Self.digits(&rest)
            all += fraction
            exponent -= fraction.count
        }
        if rest.first == UInt8(ascii: "e") || rest.first == UInt8(ascii: "E") {
            rest.removeFirst()
            isFloat = true
            guard let power = power(&rest) else { return nil }
            exponent += power
        }
        guard rest.isEmpty else { return nil }
        digits = all.drop { $0 == UInt8(ascii: "0") }
        while digits.last == UInt8(ascii: "0") {
            digits.removeLast()
            exponent += 1
        }
        if digits.isEmpty { (exponent, isNegative, isOutOfRange) = (0, false, false) }
    }

    private static func digits(_ text: inout ArraySlice<UInt8>) -> ArraySlice<UInt8> {
        let digits = text.prefix { (0x30...0x39).contains($0) }
        text = text.dropFirst(digits.count)
        return digits
    }

    private mutating func power(_ text: inout ArraySlice<UInt8>) -> Int? {
        let sign = text.first
        if sign == UInt8(ascii: "-") || sign == UInt8(ascii: "+") { text.removeFirst() }
        let digits = Self.digits(&text)
        if digits.isEmpty { return nil }
        guard let power = Int(String(decoding: digits, as: UTF8.self)), power <= Self.largestExponent else {
            isOutOfRange = true
            return 0
        }
        return sign == UInt8(ascii: "-") ? -power : power
    }

    /// The value as a 64-bit integer, if it is one.
    var integer: Int64? {
        guard exponent >= 0, digits.count + exponent < 20 else { return nil }
        return Int64(text)
    }

    /// The canonical form of this value: `1200`, `-0.5`, `12e40`.
    var text: String {
        let sign = isNegative ? "-" : ""
        let digits = String(decoding: digits, as: UTF8.self)
        if digits.isEmpty { return "0" }
        if (0...20).contains(exponent) { return sign + digits + String(repeating: "0", count: exponent) }
        guard (-20..<0).contains(exponent) else { return "\(sign)\(digits)e\(exponent)" }
        let padded = String(repeating: "0", count: max(0, 1 - exponent - digits.count)) + digits
        return "\(sign)\(padded.dropLast(-exponent)).\(padded.suffix(-exponent))"
    }
}
