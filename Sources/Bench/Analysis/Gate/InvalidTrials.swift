import Records

/// The trials that aren't valid, among those that a result rests on.
package struct InvalidTrials {
    private let count: Int
    private let invalid: [Validity]

    package init(_ records: [TrialRecord]) {
        count = records.count
        invalid = records.map(\.validity).filter { !$0.isValid }
    }

    /// `2 of 3 trials are not valid (noisy host)`; nil if all are valid.
    package var words: String? {
        guard !invalid.isEmpty else { return nil }
        let reasons = invalid.flatMap(\.refusals).map(\.rawValue).uniqued().joined(separator: ", ")
        let subject = count == 1 ? "the one trial" : "\(invalid.count) of \(count) trials"
        return "\(subject) \(invalid.count == 1 ? "is" : "are") not valid (\(reasons))"
    }
}
