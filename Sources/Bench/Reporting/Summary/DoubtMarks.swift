import Records

/// Gives each reason to doubt a row one sign, and explains the signs that were used.
struct DoubtMarks {
    private static let signs = ["*", "†", "‡", "§"]
    private var reasons: [Validity.Reason] = []
    /// The rows' own notes on the reasons that have several causes.
    private var notes: [Validity.Reason: Set<String>] = [:]

    /// The row's verdict unless it is correct, and the sign of its gravest doubt.
    mutating func mark(of row: ResultRow) -> String {
        let verdict = row.verdict.isViolated ? ["VIOLATED"] : row.isUnproved ? ["unproved"] : []
        guard let reason = row.gravestDoubt else { return verdict.joined() }
        if !reasons.contains(reason) { reasons.append(reason) }
        let isLate = reason == .errors && row.records.contains(where: \.hasErrorsAfterWindow)
        if isLate || [.noisyHost, .notSteady, .stoodStill].contains(reason) {
            notes[reason, default: []].formUnion(
                row.records.flatMap(\.validity.notes).filter { $0.hasPrefix(reason.rawValue) })
        }
        return (verdict + [sign(of: reason)]).joined(separator: " ")
    }

    private func sign(of reason: Validity.Reason) -> String {
        let place = reasons.firstIndex(of: reason) ?? 0
        return place < Self.signs.count ? Self.signs[place] : "*\(place + 1)"
    }

    var legend: [Block] { reasons.isEmpty ? [] : [.notes(reasons.map { "\(sign(of: $0)) \(sentence(of: $0))" })] }

    /// The cause with its figures if there is only one, or else the mark's meaning.
    private func sentence(of reason: Validity.Reason) -> String {
        guard let own = notes[reason], own.count == 1, let note = own.first else { return reason.sentence }
        return note.capitalisedSentence + "."
    }
}

extension Validity.Reason {
    /// The reason and its consequence, in plain words.
    var sentence: String {
        let meaning =
            switch self {
            case .generatorLimited: "the load generator was late or too busy"
            case .serverLost: "a server ended although no fault had killed it"
            case .stoodStill: "a server or the generator stalled for a while"
            case .notSteady: "rate or latency drifted, so another run may differ"
            case .noisyHost: "other work or a CPU quota took the processors"
            case .noiseUnchecked: "other work may have disturbed the machine"
            case .faultMissed: "a planned fault didn't happen"
            case .debugBuild: "its figures mean nothing"
            case .tooFewSamples: "use a longer --duration"
            case .unbalanced: "the generator lost count of its operations"
            case .rejectedSamples: "some latencies were out of range"
            case .interrupted: "the trial was cut short"
            case .errors: "operations failed, and no fault explains that"
            case .nothingCompleted: "no operation was answered"
            }
        return "\(rawValue.capitalisedSentence): \(meaning)."
    }
}
