import Isolation
import Verification

/// Reads the history of a set and judges it.
struct SetHistoryCheck {
    var isLinearizable: Bool
    var limit: Int
    var ignoresTimes: Bool

    func run(_ input: HistoryInput) throws -> CheckFinding {
        let start = ContinuousClock.now
        let history = try input.read { try SetHistory(limit: limit, ignoresTimes: ignoresTimes, source: $0) }
        let read = ContinuousClock.now
        let check = SetCheck(history)
        let (verdict, late) = (check.verdict(isLinearizable: isLinearizable), check.lateAdds)
        let consistency: ConsistencyModel = isLinearizable ? .linearizable : .eventual
        return CheckFinding(
            file: input.file, form: history.format.rawValue, model: "set", consistency: consistency.rawValue,
            verdict: verdict, operations: history.operations, keys: 1, processes: history.processes,
            readNanoseconds: (read - start).wholeNanoseconds,
            judgeNanoseconds: (ContinuousClock.now - read).wholeNanoseconds,
            notes: history.notes
                + (late > 0 ? ["adds that ended after the last read began: \(late); their loss wouldn't show"] : []))
    }
}
