import CSeccomp
import Deployments
import Glibc
import LoopbackRuntime
import Measurement
import Records

/// Holds a member's thread between two steps of a request, so that its kill leaves that request half done.
///
/// A step is a write, a send or a change of a file's name. A kill by the clock would have to hit the microseconds between two.
final class CrashAim: CallWatcher {
    private struct State {
        var gaps: StepGaps
        /// The members that are to be killed, until one of them waits.
        var members: [Int] = []
        var demand = StepGaps.Demand.betweenFiles
        var held: (call: HeldCall, target: CrashTarget)?
    }

    /// How long each demand lasts before a lower one follows. The last also waits for rare work, such as a compaction.
    private static let stages: [(demand: StepGaps.Demand, nanoseconds: UInt64)] = [
        (.betweenFiles, .milliseconds(100)), (.untested, .milliseconds(200)), (.testedOnce, .seconds(2)),
    ]

    private let state: Guarded<State>
    private let clientPorts: [UInt16]
    /// Whether a long wait has been in vain. The later ones are then short.
    private let hasWaitedInVain = Guarded(false)

    /// - Parameter haveRoles: whether members run different code, as a coordinator and its participants do.
    init(clientPorts: [UInt16], haveRoles: Bool) {
        self.clientPorts = clientPorts
        state = Guarded(State(gaps: StepGaps(tellsMembersApart: haveRoles)))
    }

    var watchedCalls: UInt32 { CSECCOMP_REQUESTS }

    /// Waits until one of the members is in a gap that needs a crash. Its call stays held until ``release()``.
    func aim(at members: [Int], isCancelled: @escaping @Sendable () -> Bool) -> CrashTarget {
        release()
        state.update { $0.members = members }
        for stage in Self.stages {
            state.update { $0.demand = stage.demand }
            let time = hasWaitedInVain.value ? stage.nanoseconds / 20 : stage.nanoseconds
            let patience = Patience(nanoseconds: time, isCancelled: isCancelled)
            while heldTarget == nil, !patience.isOver { Pause.milliseconds(1) }
        }
        state.update { $0.members = [] }
        hasWaitedInVain.set(heldTarget == nil)
        return heldTarget ?? .none
    }

    func release() {
        state.update { $0.held.take()?.call.release() }
    }

    private var heldTarget: CrashTarget? { state.value.held?.target }

    func take(_ call: HeldCall) -> Bool {
        guard let step = step(of: call) else { return false }
        var isHeld = false
        state.update { state in
            guard let gap = state.gaps.gap(before: step, of: call.facts.thread, in: call.member),
                state.members.contains(call.member), let target = state.gaps.takeCrash(in: gap, state.demand)
            else { return }
            state.members = []
            state.held = (call, target)
            isHeld = true
        }
        return isHeld
    }

    private func step(of call: HeldCall) -> StepGaps.Step? {
        switch call.writeTarget {
        case .file(let path): .file(path)
        case .name: .name
        case .connection(let link): isToClient(call) ? .answer : .message(link)
        case .unknown, nil: nil
        }
    }

    private func isToClient(_ call: HeldCall) -> Bool {
        guard let socket = call.copySocket() else { return false }
        defer { close(socket) }
        // An IPv6 address has its port in the same place.
        var own = sockaddr_in()
        var length = socklen_t(MemoryLayout<sockaddr_in>.size)
        let result = withUnsafeMutablePointer(to: &own) {
            $0.withMemoryRebound(to: sockaddr.self, capacity: 1) { getsockname(socket, $0, &length) }
        }
        return result == 0 && UInt16(bigEndian: own.sin_port) == clientPorts[call.member]
    }
}
