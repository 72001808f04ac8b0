import Measurement
import ProtocolKit
import Records

// The operations that a ``DoubtingJudge`` asks for after the epilogue.
extension LoadSession {
    /// The time in which tries on shared servers are undone, after Ctrl-C or before the epilogue's deadline.
    static let undoNanoseconds = UInt64.seconds(10)

    var sendsSecondTries: Bool { plan.systemFile != nil && plan.isJudged && share.generator == 0 }

    /// The judge decides what their failures mean. Later waves go one at a time and pause longer, so conflicts pass.
    func sendSecondTries(wave: Int) {
        guard phase == .epilogue, sendsSecondTries, !scripts.lacksAnswers, !isInterrupted || hasTriesToUndo else {
            return awaitConvergence()
        }
        let isEnding = hasTriesToUndo && MonotonicClock.now() + Self.undoNanoseconds >= epilogueDeadline
        let count = service.prepare(.secondTries(wave: wave, isEnding: isEnding))
        hasTriesToUndo = count > 0 && plan.subject.sharesServers
        guard count > 0 else { return awaitConvergence() }
        let depth = wave < 20 || service.scriptHasRaces || isEnding ? plan.clients : 1
        let pause = UInt64.milliseconds(isEnding ? 5 : 5 * UInt64(min(wave, 20)))
        scripts.run(count: count, mustSucceed: false, depth: depth) { [unowned self] _ in
            scripts.forgetFailures()
            loop.alarms.set(at: MonotonicClock.now() + pause) { [unowned self] _ in
                if phase == .epilogue { sendSecondTries(wave: wave + 1) }
            }
        }
    }
}
