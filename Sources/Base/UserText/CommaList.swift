/// Values with commas between them, where a comma may also be a thousands separator.
///
/// No value of a list begins with `0` and two more digits, so `4,096` and `10,000` are single numbers. `64,128` can be
/// either. It stays a list, and ``doubt`` says so.
package struct CommaList: Equatable {
    package private(set) var values: [String] = []
    /// How a comma was read that could have been meant otherwise; nil if there is none.
    package private(set) var doubt: String?

    package init(_ text: String) {
        var doubts: [String] = []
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
