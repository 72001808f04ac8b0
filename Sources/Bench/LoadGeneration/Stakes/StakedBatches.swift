import ProtocolKit

/// Chooses the writes of a store's batches in one ``Blackout``. A group commit may treat each kind in another way.
///
/// A client's write in one batch prepares a key for its write in a later one. So that one sees it under any promise.
final class StakedBatches<Operation> {
    typealias Stake = StakedWrite<Operation>

    struct Write {
        let stake: Stake
        let isNewPut: Bool
        /// Returns a read that should follow.
        var noteAnswer: () -> Operation? = { nil }
    }

    /// By client, a write whose precursor is answered.
    private var ready: [Int: Stake] = [:]
    private var turn = 0
    /// The series of the latest leading write, and the answers to that write and its rival.
    private var leading: [Stake] = []
    private var answers = 0

    func lead(_ series: [Stake]) -> Write? {
        leading = series
        answers = 0
        return series.first.map { Write(stake: $0, isNewPut: true, noteAnswer: noteContender) }
    }

    /// Another put of the leading write's key.
    func rival() -> Write? {
        leading.dropFirst().first.map { Write(stake: $0, isNewPut: false, noteAnswer: noteContender) }
    }

    /// Either of the two may come last, so only a read tells which value must stay.
    private func noteContender() -> Operation? {
        answers += 1
        return answers == 2 ? leading.first?.read : nil
    }

    /// Two puts of one new key. A batch may keep only one of them, and then it must be the one that reads return.
    func pair(of series: [Stake]) -> [Write?] {
        guard series.count > 1 else { return [nil, nil] }
        var open = 2
        return series.prefix(2).map { stake in
            Write(stake: stake, isNewPut: false) {
                open -= 1
                return open == 0 ? stake.read : nil
            }
        }
    }

    /// Nil if no series is left.
    func next(by client: Int, drawing draw: () -> [Stake]) -> Write? {
        if let stake = ready.removeValue(forKey: client) { return Write(stake: stake, isNewPut: false) }
        let series = draw()
        guard !series.isEmpty else { return nil }
        turn += 1
        let kind = turn % series.count
        guard let precursor = series[kind].precursor else { return Write(stake: series[kind], isNewPut: kind == 0) }
        return Write(stake: series[precursor], isNewPut: true) { [self] in
            ready[client] = series[kind]
            return nil
        }
    }
}
