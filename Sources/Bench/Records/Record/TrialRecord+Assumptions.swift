extension TrialRecord {
    private static let assumptionPrefix = "an assumption of the algorithm didn't hold: "

    /// The warning that the run went beyond what the algorithm is proved to tolerate.
    package static func warning(ofBrokenAssumption reason: String) -> String { assumptionPrefix + reason }

    /// The reason of that warning; nil if the record has none.
    package var brokenAssumption: String? {
        warnings.first { $0.hasPrefix(Self.assumptionPrefix) }.map { String($0.dropFirst(Self.assumptionPrefix.count)) }
    }
}
