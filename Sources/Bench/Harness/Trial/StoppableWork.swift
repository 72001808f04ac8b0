import Dispatch
import LoadGeneration
import LoopbackRuntime
import Synchronization

/// Work that can't be cut short, such as judging a history. It runs on a queue of its own, so that a request to stop
/// needn't wait for it.
final class StoppableWork<Result: Sendable>: Sendable {
    private let result = Mutex<Result?>(nil)
    private let done = DispatchSemaphore(value: 0)

    private init(_ work: @escaping @Sendable () -> Result) {
        DispatchQueue(label: "coordbench.work").async { [self] in
            let value = work()
            result.withLock { $0 = value }
            done.signal()
        }
    }

    /// Waits for the work's result; nil if a stop was requested and the work didn't end soon after.
    static func result(_ interruption: Interruption, of work: @escaping @Sendable () -> Result) -> Result? {
        let work = StoppableWork(work)
        if !work.isDone(interruption.patience(nanoseconds: .max)) {
            _ = work.isDone(Patience(nanoseconds: Interruption.graceNanoseconds))
        }
        return work.result.withLock { $0 }
    }

    /// Waits for the work's result; nil if it takes longer than this.
    static func result(within nanoseconds: UInt64, of work: @escaping @Sendable () -> Result) -> Result? {
        let work = StoppableWork(work)
        _ = work.isDone(Patience(nanoseconds: nanoseconds))
        return work.result.withLock { $0 }
    }

    private func isDone(_ patience: Patience) -> Bool {
        while done.wait(timeout: .now() + .milliseconds(20)) == .timedOut {
            if patience.isOver { return false }
        }
        return true
    }
}
