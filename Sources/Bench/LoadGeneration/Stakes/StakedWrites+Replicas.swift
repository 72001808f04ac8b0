import Measurement
import ProtocolKit

/// What is at stake for the replicas of an eventually consistent store.
struct ReplicaStakes<Operation> {
    /// An overwrite or a delete of a key that exists already.
    struct Change {
        let stake: StakedWrite<Operation>
        let client: Int
    }

    enum Moment: CaseIterable {
        /// As soon as a fault has taken effect, since it may be short.
        case early
        /// When a kill is certainly complete, so that it can't have cost the write.
        case late
        /// The same in the last fault. No crash follows that, and its keys have spread before the first one.
        case last
    }

    /// Whether the next strike is that of a fault which may make servers lose state.
    var isThreatened = false
    /// Whether no later fault may.
    var isLastThreat = false
    /// When the writes from the load's start have had time to reach all replicas; nil without such writes.
    var spreadTime: UInt64?
    var changes: [Moment: [Change]] = [:]
    /// The number of strikes so far.
    var strikes = 0
}

// Some replica misses the writes during a fault, and has to catch up. The load would hide one that doesn't, by
// overwriting its own keys.
extension StakedWrites {
    private typealias Moment = ReplicaStakes<Operation>.Moment

    /// The time in which a fault takes effect.
    private static var strikeNanoseconds: UInt64 { .milliseconds(50) }
    /// The pause between two old writes of a key. Replicas may order them by a coarse clock.
    private static var tickNanoseconds: UInt64 { .milliseconds(20) }
    private static var leastGapNanoseconds: UInt64 { .milliseconds(100) }

    /// A crash may cost replicas their recent writes. So a user's store also gets an old one of each kind.
    func placeAtStart(at now: UInt64) {
        guard probes != nil, plan.isFromFile, replicas.spreadTime == nil else { return }
        let spread = ConvergenceTimes.spreadNanoseconds + Self.tickNanoseconds
        replicas.spreadTime = now + spread
        for moment in Moment.allCases { prepareChanges(for: moment) }
        for chain in chainsOfOtherKinds() {
            write(chain[...], pause: Self.tickNanoseconds) { [self] _ in
                replicas.spreadTime = min(MonotonicClock.now(), now + .seconds(1)) + spread
            }
        }
    }

    func noteStrike(at now: UInt64) {
        guard let probes else { return }
        replicas.strikes += 1
        // A loss of power chooses its own writes.
        if stakesEachKind { writeAgain(since: now, strike: replicas.strikes) }
        guard replicas.isThreatened else { return }
        replicas.isThreatened = false
        probes.setAlarm(now + Self.strikeNanoseconds) { [self] _ in
            writeThroughEachNode()
            makeChanges(of: .early)
        }
        probes.setAlarm(now + Self.strikeNanoseconds + FaultTimes.killNanoseconds) { [self] _ in
            makeChanges(of: .late)
            if replicas.isLastThreat { makeChanges(of: .last) }
        }
    }

    /// Neighbouring clients use neighbouring nodes.
    private func writeThroughEachNode() {
        for client in 0..<(probes?.count ?? 0) where hasSpareSeries {
            write(seriesOfBatch().prefix(1), by: client) { _ in }
        }
    }

    /// Goes on writing until the next strike, ever more rarely. That fault may lose what was written since this one.
    private func writeAgain(since start: UInt64, strike: Int) {
        let now = MonotonicClock.now()
        probes?.setAlarm(now + max(Self.leastGapNanoseconds, (now - start) / 10)) { [self] _ in
            guard replicas.strikes == strike, !isSettled, hasSpareSeries else { return }
            // A command may take effect at any time.
            guard !plan.hasCommands else {
                writeThroughEachNode()
                makeChanges(of: .early)
                return writeAgain(since: start, strike: strike)
            }
            write(seriesOfBatch().prefix(1)) { [self] isAnswered in
                for moment in Moment.allCases where isAnswered && replicas.changes[moment] == nil {
                    prepareChanges(for: moment)
                }
                writeAgain(since: start, strike: strike)
            }
        }
    }

    /// A repair may copy only the keys that a replica lacks. So each node gets keys to change during the next fault.
    private func prepareChanges(for moment: Moment) {
        guard let probes, plan.isFromFile, hasSpareSeries else { return }
        let kinds = seriesOfBatch().enumerated().filter { $1.precursor == 0 }.map(\.offset)
        for client in 0..<probes.count {
            for kind in kinds {
                let own = seriesOfBatch()
                guard own.indices.contains(kind) else { return }
                write(own.prefix(1), by: client) { [self] isAnswered in
                    if isAnswered {
                        replicas.changes[moment, default: []].append(.init(stake: own[kind], client: client))
                    }
                }
            }
        }
    }

    private func makeChanges(of moment: Moment) {
        for change in replicas.changes.removeValue(forKey: moment) ?? [] {
            write([change.stake], by: change.client) { _ in }
        }
        if plan.hasCommands { prepareChanges(for: moment) }
    }
}
