/// A typed value that can be read in two ways, with a spelling for each that can't.
package struct TwoReadings: Error, Equatable, CustomStringConvertible {
    package typealias Reading = (meaning: String, spelling: String)

    package let description: String

    package init(_ typed: String, _ first: Reading, _ second: Reading) {
        description =
            "'\(typed)' can be read in two ways; write \(first.spelling) for \(first.meaning), or \(second.spelling) for "
            + second.meaning
    }

    /// The two readings of a number such as `10.000`, whose point may separate thousands; nil for any other text.
    ///
    /// A fraction that ends in another digit than 0 is taken as meant, since programs write such numbers.
    package init?(pointIn text: String) {
        let number = text.prefix { $0.isASCII && ($0.isNumber || $0 == ".") }
        let unit = text.dropFirst(number.count)
        let hasScale = !["", "/s", "b", "b/s"].contains(unit.trimmed.lowercased()) && unit.first != "+"
        guard !hasScale, TypedNumber.isGrouped(number, by: "."), number.last == "0", number.count <= 7 else {
            return nil
        }
        var fraction = number
        while fraction.last == "0" { fraction.removeLast() }
        if fraction.last == "." { fraction.removeLast() }
        self.init(
            text, ("the larger number", number.filter { $0 != "." } + String(unit)),
            ("the smaller", "\(fraction)\(unit)"))
    }
}
