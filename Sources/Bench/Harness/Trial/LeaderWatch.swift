import Dispatch
import Measurement
import Records
import Synchronization

/// Notes the changes of leader of running servers during a trial.
final class LeaderWatch: Sendable {
    private static let lookMilliseconds = 500
    private static let mostChanges = 64

    private let queue = DispatchQueue(label: "coordbench.leader")
    private let isStopped = DispatchSemaphore(value: 0)
    private let changes = Mutex<[(time: UInt64, leader: String)]>([])

    init(_ findLeaders: @escaping @Sendable () -> [SeenLeader]) {
        queue.async { [self] in
            var known: [SeenLeader] = []
            repeat {
                let (asked, present) = (MonotonicClock.now(), findLeaders())
                guard !present.isEmpty else { continue }
                for leader in present where !known.isEmpty && !known.contains(leader) {
                    changes.withLock { if $0.count < Self.mostChanges { $0.append((asked, leader.words)) } }
                }
                known = present
            } while isStopped.wait(timeout: .now() + .milliseconds(Self.lookMilliseconds)) == .timedOut
        }
    }

    /// Takes the changes since the last call. One outside a stretch of the window counts at its nearer end.
    ///
    /// - Parameters:
    ///   - start: when the stretch began.
    ///   - stretch: its place in the window.
    func takeChanges(since start: UInt64, in stretch: ClosedRange<UInt64>) -> [DisruptionRecord.LeaderChange] {
        changes.withLock { all in
            defer { all = [] }
            return all.map { time, leader in
                let after = min(stretch.upperBound, stretch.lowerBound + (time - min(time, start)))
                return DisruptionRecord.LeaderChange(afterNanoseconds: after, leader: leader)
            }
        }
    }

    /// Ends the watch, and waits for its last request.
    func stop() {
        isStopped.signal()
        queue.sync {}
    }
}
