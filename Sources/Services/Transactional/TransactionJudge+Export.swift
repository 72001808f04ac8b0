import Isolation
import ProtocolKit
import Verification

extension TransactionJudge: ExportingJudge {
    package static func objection(toExporting options: WorkloadOptions) -> String? {
        let spaces = KeySpace.all(in: options)
        return spaces == [.list] || spaces == [.register]
            ? nil : "only a history of lists alone, or of ycsb alone, can be written"
    }

    package func jepsenHistory() throws(JepsenHistory.TooLarge) -> JepsenHistory {
        let exported = try piece.history.jepsenHistory(at: level)
        let lacksReads = piece.history.gaps > 0 || piece.garbage != nil
        if lacksReads, verdicts(budgetNanoseconds: .max)[0].verdict.isViolated, !showsViolation(exported) {
            throw .init("its violation rests on a list that no answer has shown whole, so the file would hide it")
        }
        return exported
    }

    private func showsViolation(_ lists: JepsenHistory) -> Bool {
        var chunks: ArraySlice<[UInt8]> = []
        lists.write { chunks.append($0) }
        let reader = try? TransactionReader(.listAppend, limit: .max, ignoresTimes: false) { chunks.popFirst() ?? [] }
        let findings = reader.flatMap { try? IsolationFindings(of: $0.history, searching: []) { _, _ in true } }
        return findings?.verdict(at: level).isViolated == true
    }
}

extension TransactionJudge: ListingJudge {
    package var events: [Counterexample.Event] { piece.history.events }
}
