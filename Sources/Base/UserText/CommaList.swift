/// Values with commas between them, where a comma may also be a thousands separator.
///
/// No value of a list begins with `0` and two more digits, so `4,096` and `10,000` are single numbers. `64,128` can be
/// either. It stays a list, and ``doubt`` says so. In `0,5ms` the comma may be a decimal mark, which is a ``conflict``.
package struct CommaList: Equatable {
    package private(set) var values: [String] = []
    /// How a comma was read that could have been meant otherwise; nil if there is none.
    package private(set) var doubt: String?

    /// The two readings of a text that is as likely one number with a decimal comma as a list; nil for any other.
    package private(set) var conflict: TwoReadings?

    package init(_ text: String) {
        var doubts: [String] = []
        for stretch in text.split(separator: ", ") {
            let parts = stretch.split(separator: ",", omittingEmptySubsequences: false).map(\.trimmed)
            for (first, second) in zip(parts, parts.dropFirst()) {
                guard let isLikely = Self.isDecimalComma(between: first, and: second) else { continue }
                let (typed, one, list) = ("\(first),\(second)", "\(first).\(second)", Self.list(first, second))
                // Where other commas without a space separate values, this one probably does too.
                if isLikely, parts.count == 2 {
                    conflict = conflict ?? TwoReadings(typed, ("one value", one), ("a list", "'\(list)'"))
                } else if isLikely || parts.count == 2 {
                    doubts.append(
                        "'\(typed)' is read as 2 values; write \(one) for one value, or '\(list)' for a list without "
                            + "this warning")
                }
            }
        }
        for run in Self.runs(of: text) {
            let (typed, joined) = (run.joined(separator: ","), run.joined())
            if run.dropFirst().contains(where: { $0.first == "0" }) {
                values.append(joined)
                doubts.append("'\(typed)' is read as one value, \(joined)")
            } else {
                values += run
                guard run.count > 1 else { continue }
                doubts.append(
                    "'\(typed)' is read as \(run.count) values; write \(joined) for one value, or "
                        + "'\(run.joined(separator: ", "))' for a list without this warning")
            }
        }
        doubt = doubts.isEmpty ? nil : doubts.joined(separator: "; ")
    }

    /// Whether a comma is likely to be a decimal mark; nil if it hardly can be one.
    ///
    /// It can if a short number without a unit precedes it, and a number with one follows. A list is the likelier reading
    /// of `16,1k`, `1,10k` and `0,10ms`, but not of `0,5ms`, or if its first value would be a time without a unit.
    private static func isDecimalComma(between first: String, and second: String) -> Bool? {
        let whole = first.utf8.reversed().prefix(while: \.isDigit).count
        let before = first.dropLast(whole)
        let fraction = second.prefix { $0.isASCII && $0.isNumber }
        let unit = second.dropFirst(fraction.count).drop { $0 == " " }.prefix { $0.isLetter || $0 == "%" }
        guard whole > 0, !fraction.isEmpty, !unit.isEmpty, before.last != "." || before.hasSuffix("..") else {
            return nil
        }
        if whole == 1, first.last == "0" { return fraction.last != "0" || fraction.count == 3 }
        // Three digits may follow a thousands separator, which has a rule of its own.
        guard fraction.count != 3 else { return nil }
        if isTime(unit) { return true }
        return whole <= 2 ? whole == 1 && fraction.last != "0" : nil
    }

    /// Whether a word is a unit of time and nothing else. `m` may also mean a million.
    private static func isTime(_ unit: Substring) -> Bool {
        unit != "m" && TypedNumber.nanoseconds(inUnit: unit) != nil
    }

    /// Two values as a list. A time needs a unit, so the first gets that of the second.
    private static func list(_ first: String, _ second: String) -> String {
        let unit = second.drop(while: \.isNumber)
        return "\(first)\(isTime(unit) ? unit : ""), \(second)"
    }

    /// The parts between the commas. Those that together have the form of one number are in one run.
    private static func runs(of text: String) -> [[String]] {
        var runs: [[String]] = []
        var canGoOn = false
        for part in text.split(separator: ",", omittingEmptySubsequences: false) {
            let (word, digits) = (part.trimmed, part.utf8.prefix(while: \.isDigit).count)
            if canGoOn, digits == 3 {
                runs[runs.count - 1].append(word)
                canGoOn = part.count == 3
            } else {
                runs.append([word])
                let last = word.split(separator: "..").last ?? ""
                canGoOn = part.last?.isNumber == true && TypedNumber.isGrouped(last + ",000", by: ",")
            }
        }
        return runs
    }
}
