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
        let limit = MonotonicClock.now() + Self.drainNanoseconds.all
        var end = MonotonicClock.now() + Self.drainNanoseconds.next
        var status = status()
        while status.blackoutWrites != nil, status.drainingUsers > 0, MonotonicClock.now() < min(end, limit) {
            Pause.milliseconds(1)
            let earlier = status.drainingUsers
            status = self.status()
            if status.drainingUsers < earlier { end = MonotonicClock.now() + Self.drainNanoseconds.next }
        }
        if status.blackoutWrites == nil { releaseUsers() }
        return status.blackoutWrites
    }

    func write(_ role: BlackoutRole) -> Int? {
        ask(.writeInBlackout(role), parts: 1)
        return status().blackoutKind
    }

    var writeProgress: BlackoutProgress? { status().blackoutProgress }

    func witnessWrites(after delay: UInt64) { ask(.witnessWrites(afterNanoseconds: delay), parts: 1) }

    func releaseUsers() { ask(.endBlackout) }
}
