import LoadGeneration
import Records

/// The answers to the reads after a load that the verdict `correct` needs.
///
/// A lost write shows only if its key is read, and a server that has lost data may answer those reads with errors.
enum FinalStateNeed {
    /// No fault has put data at risk, or the reads may block by design.
    case nothing
    /// Some data may be on a node that is down as planned.
    case anyAnswer
    case everyAnswer

    /// - Parameters:
    ///   - isForeign: whether the system isn't one of our algorithms. Some of those block without a node, as 2PC does.
    ///   - isShortOfNodes: whether the faults have left a node down.
    init(_ plan: PlannedTrial, isForeign: Bool, isShortOfNodes: Bool) {
        if plan.subject.sharesServers {
            self = .everyAnswer
        } else if isShortOfNodes {
            self = isForeign ? .anyAnswer : .nothing
        } else {
            self = plan.faults.isEmpty ? .nothing : .everyAnswer
        }
    }

    func isMet(by status: LoadStatus) -> Bool {
        switch self {
        case .nothing: true
        case .anyAnswer: !status.isEpilogueUnanswered
        case .everyAnswer: !status.lacksFinalState
        }
    }
}
