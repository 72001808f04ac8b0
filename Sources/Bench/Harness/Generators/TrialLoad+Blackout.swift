import Deployments
import LoadGeneration
import LoopbackRuntime
import Measurement
import ProtocolKit

extension TrialLoad: BlackoutLoad {
    /// How long the next operation of the load may take to end, and how long all may take. Some wait at a paused node.
    private static let drainNanoseconds = (next: UInt64.milliseconds(250), all: UInt64.seconds(3))

    func holdUsers() -> BlackoutWrites? {
        ask(.beginBlackout)
        if status().blackoutWrites != nil { drain() }
        let writes = status().blackoutWrites
        if writes == nil { releaseUsers() }
        return writes
    }

    /// Holds the users although no writes are to go out in their place.
    func restUsers() {
        ask(.beginBlackout)
        drain()
    }

    private func drain() {
        let limit = MonotonicClock.now() + Self.drainNanoseconds.all
        var end = MonotonicClock.now() + Self.drainNanoseconds.next
        var busy = status().drainingUsers
        while busy > 0, MonotonicClock.now() < min(end, limit) {
            Pause.milliseconds(1)
            let earlier = busy
            busy = status().drainingUsers
            if busy < earlier { end = MonotonicClock.now() + Self.drainNanoseconds.next }
        }
    }

    func write(_ role: BlackoutRole) -> Int? {
        ask(.writeInBlackout(role), parts: 1)
        return status().blackoutKind
    }

    var writeProgress: BlackoutProgress? { status().blackoutProgress }

    func write(_ row: WriteRow, isCancelled: @escaping @Sendable () -> Bool) -> [Range<UInt64>] {
        ask(.writeInRow(row), parts: 1)
        // The last write may wait at a paused node.
        let patience = Patience(nanoseconds: row.nanoseconds.upperBound + .milliseconds(250), isCancelled: isCancelled)
        while !patience.isOver, status().isWritingInRow { Pause.milliseconds(10) }
        return status().blackoutWrites?.earlier ?? []
    }

    func exposeWrites() { ask(.exposeWrites, parts: 1) }

    var hasWitnesses: Bool { status().witnesses > 0 }

    func sendWitnesses() { ask(.sendWitnesses, parts: 1) }

    func releaseUsers() { ask(.endBlackout) }
}

extension TrialLoad {
    /// Waits for the test of a recovery, which begins with the load at rest.
    ///
    /// - Returns: false if a key or a lock is stuck.
    func testRecovery(isWide: Bool, _ interruption: Interruption) -> Bool {
        ask(.testRecovery(isWide: isWide), parts: 1)
        while status().isTestingRecovery, !interruption.isRequested { Pause.milliseconds(5) }
        return !status().lacksRewrites
    }

    /// Gives an order for the test of leases, and waits until it has been carried out.
    func awaitTest(_ order: LoadOrder, _ interruption: Interruption) {
        guard !interruption.isRequested else { return }
        ask(order, parts: 1)
        awaitEndOfTest(interruption)
    }

    func awaitEndOfTest(_ interruption: Interruption) {
        while status().isTestingRecovery, !interruption.isRequested { Pause.milliseconds(5) }
    }
}
