import Deployments
import LoadGeneration
import LoopbackRuntime
import Measurement
import ProtocolKit

extension TrialLoad: BlackoutLoad {
    private static let drainNanoseconds = UInt64.milliseconds(250)

    func holdUsers() -> ClosedRange<Int>? {
        ask(.beginBlackout)
        let end = MonotonicClock.now() + Self.drainNanoseconds
        var status = status()
        while status.blackoutWrites != nil, status.isDrainingUsers, MonotonicClock.now() < end {
            Pause.milliseconds(1)
            status = self.status()
        }
        if status.blackoutWrites == nil { releaseUsers() }
        return status.blackoutWrites
    }

    func write() { ask(.writeInBlackout, parts: 1) }

    var step: BlackoutStep? { status().blackoutStep }

    func releaseUsers() { ask(.endBlackout) }
}
