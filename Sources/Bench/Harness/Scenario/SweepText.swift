import UserText

/// Short forms for the values of a sweep.
enum SweepText {
    private static let mostVariants = 1_000

    /// The values of `1..64`, which doubles, or of `64..4096x4`. The last is the upper bound. Nil for any other text.
    ///
    /// - Parameter needsFactor: whether a range without a factor means something else.
    static func values(ofRange text: String, needsFactor: Bool = false) -> [String]? {
        guard text.contains(".."),
            let (_, low, lowUnit, high, highUnit, given) = text.wholeMatch(
                of: /([0-9]{1,9})([A-Za-wµ\/]*)\.\.([0-9]{1,9})([A-Za-wµ\/]*)(?:x([0-9]{1,2}))?/)?.output,
            given != nil || !needsFactor, let factor = Int(given ?? "2"), factor > 1,
            var value = Int(low), value > 0, let ratio = ratio(of: highUnit, to: lowUnit),
            let last = Int(high).map({ $0 * ratio }), value < last
        else { return nil }
        var values: [Int] = []
        while value < last {
            values.append(value)
            value *= factor
        }
        return (values + [last]).map { "\($0)\(lowUnit)" }
    }

    /// How many of a small unit make a large one; nil if they measure different things.
    private static func ratio(of large: Substring, to small: Substring) -> Int? {
        if large == small { return 1 }
        let scales: [[Substring: Int]] = [
            ["": 1, "k": 1_000, "M": 1_000_000], ["/s": 1, "k/s": 1_000, "M/s": 1_000_000],
            ["": 1, "B": 1, "KiB": 1 << 10, "MiB": 1 << 20], ["ns": 1, "us": 1_000, "µs": 1_000, "ms": 1_000_000],
            ["us": 1, "µs": 1, "ms": 1_000, "s": 1_000_000],
        ]
        for scale in scales {
            if let large = scale[large], let small = scale[small] { return large / small }
        }
        return nil
    }

    /// The systems of `ring[vnodes=16,64]` or `ring[vnodes=16..256]`. Any other text stays as it is.
    static func variants(in text: String) -> [String] {
        guard let open = text.firstIndex(of: "["), text.last == "]" else { return [text] }
        var options: [(name: String, values: [String])] = []
        for part in text[open...].dropFirst().dropLast().split(separator: ",", omittingEmptySubsequences: false) {
            let sides = part.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false).map(\.trimmed)
            if sides.count == 2 { options.append((sides[0], [])) }
            let value = sides[sides.count - 1]
            // The comma of `1,024` separates no values.
            let isThousands = sides.count == 1 && value.count == 3 && value.first == "0" && value.allSatisfy(\.isNumber)
            guard !options.isEmpty, !value.isEmpty, !isThousands else { return [text] }
            options[options.count - 1].values += values(ofRange: value) ?? [value]
        }
        var lists: [[String]] = [[]]
        for option in options {
            guard lists.count * option.values.count <= mostVariants else { return [text] }
            lists = lists.flatMap { list in option.values.map { list + ["\(option.name)=\($0)"] } }
        }
        return lists.count == 1 ? [text] : lists.map { "\(text[..<open])[\($0.joined(separator: ","))]" }
    }
}
