import LoadGeneration
import ProtocolKit
import Records

/// What the end of a trial must show for the verdict `correct`.
///
/// A lost write shows only if its key is read, and a server that has lost data may answer those reads with errors.
struct FinalEvidence {
    /// Whether every read after the load must be answered.
    let needsReads: Bool
    private let isShortOfNodes: Bool
    private let hasErrors: Bool

    /// - Parameters:
    ///   - record: a record with the load's figures and its faults.
    ///   - isForeign: whether the system isn't one of our algorithms. Some of those block without a node, as 2PC does.
    ///   - isShortOfNodes: whether the faults have left a node down.
    init(_ record: TrialRecord, isForeign: Bool, isShortOfNodes: Bool) {
        (self.isShortOfNodes, hasErrors) = (isShortOfNodes, TrialValidity.hasErrors(record))
        // A lost majority explains errors, as does overload of our algorithms. The trial is invalid for them.
        let isExplained = hasErrors && (isShortOfNodes || (!isForeign && record.plan.faults.isEmpty))
        needsReads = record.plan.subject.sharesServers || (!isExplained && (isForeign || !isShortOfNodes))
    }

    /// Why a history without a violation proves nothing; nil if it does.
    func doubt(about record: TrialRecord, _ status: LoadStatus) -> String? {
        if let doubt = ProtocolKit.doubt(aboutMalformedAnswers: status.malformedAnswers) { return doubt }
        guard needsReads, !record.isInterrupted || record.allOperations.servedShare < 1 else { return nil }
        if status.lacksFinalState {
            return "reads after the load stayed unanswered, so acknowledged writes may be lost"
                + (isShortOfNodes ? "; restart the killed nodes to test that" : "")
        }
        // A service without final reads, such as a lock, shows the effect of a restart only under load.
        guard !status.hasFinalReads, !hasErrors, let outage = record.finalOutageNanoseconds,
            let restart = record.faults.last(where: { $0.form?.isRestart == true && $0.failure == nil }),
            restart.afterNanoseconds + outage >= record.windowNanoseconds
        else { return nil }
        return "nothing was answered after '\(restart.fault)'; use a longer --duration"
    }
}
