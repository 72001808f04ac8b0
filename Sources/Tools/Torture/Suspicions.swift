import LoadGeneration
import Records

/// Tells a finding from a round that a starved machine or a short timeout has spoilt.
struct Suspicions {
    private static let repeatsOfEach = 2

    /// Whether the system's safety rests on timeouts, so that starving it may even cause a wrong answer.
    let assumesBoundedDelays: Bool
    private(set) var finding: RoundOutcome?
    /// The first round that forbids a pass, although it is no finding.
    private(set) var doubt: (reason: String, outcome: RoundOutcome)?
    /// The rounds that are to run again.
    var repeats: [Round] = []
    /// Whether a round has failed beside another in a way that a shared port or file would explain.
    private(set) var mayClash = false

    init(assumesBoundedDelays: Bool = false) { self.assumesBoundedDelays = assumesBoundedDelays }

    mutating func note(_ outcome: RoundOutcome) {
        guard finding == nil else { return }
        if outcome.hadCompany, outcome.lacksPort {
            mayClash = true
            return suspect(outcome, "a node's port was taken by another round; use --jobs 1", isExcused: true)
        }
        if let error = outcome.error {
            if outcome.hadCompany, !(error is TrialError) { mayClash = true }
            return suspect(outcome, "a round couldn't be run: \(error)")
        }
        guard let defect = outcome.defect else {
            if let reason = outcome.doubt {
                suspect(outcome, "a round couldn't be proved correct: \(reason)")
            }
            return
        }
        if isCertain(defect, in: outcome), !(mayClash && outcome.hadCompany) { return finding = outcome }
        let remark = outcome.wasStarved ? "while the machine was starved" : "but not when that round was repeated"
        suspect(outcome, "\(defect.summary), \(remark)")
    }

    private func isCertain(_ defect: Defect, in outcome: RoundOutcome) -> Bool {
        switch defect.kind {
        case .wrongAnswer: !assumesBoundedDelays || (outcome.round.isRepeat && !outcome.wasStarved)
        // The kernel sends that signal when memory runs out.
        case .deadNode:
            !outcome.wasStarved && (outcome.round.isRepeat || !defect.summary.contains(/signal 9\b|code 137/))
        case .noService: !outcome.wasStarved && (outcome.round.isRepeat || outcome.lacksNode)
        case .doubt: false
        }
    }

    /// - Parameter isExcused: whether repeats that go well clear the system.
    private mutating func suspect(_ outcome: RoundOutcome, _ reason: String, isExcused: Bool = false) {
        let isRepeated = !outcome.round.isRepeat
        if isRepeated {
            repeats += Array(repeating: outcome.round.patient, count: Self.repeatsOfEach)
        }
        let isGraver = doubt == nil || (doubt?.outcome.defect == nil && outcome.defect != nil)
        if !(isExcused && isRepeated), isGraver { doubt = (reason, outcome) }
    }
}

extension RoundOutcome {
    /// Whether it has failed, and a node has said that its address is taken.
    fileprivate var lacksPort: Bool {
        let hasFailed = defect?.kind == .deadNode || defect?.kind == .noService
        let lines = hasFailed ? record?.evidence?.lines.map(\.text) ?? [] : []
        return (lines + [error.map { "\($0)" } ?? ""]).contains { line in
            ["already in use", "address in use", "addrinuse"].contains { line.lowercased().contains($0) }
        }
    }
}
