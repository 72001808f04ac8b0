import CSeccomp
import Records

/// Holds back what adapters send on sockets, so that a request arrives long after its library has decided to send it.
///
/// A signal would have to strike in the microseconds between a library's last check and its send.
final class SendHold: CallWatcher {
    private struct State {
        /// How many more sends of each adapter go through. The adapters that aren't listed send freely.
        var passes: [Int: Int] = [:]
        var held: [HeldCall] = []
    }

    private let state = Guarded(State())

    var watchedCalls: UInt32 { CSECCOMP_SENDS }

    /// - Parameter passes: how many sends go through first, by each adapter's number in ``Links``.
    func begin(passes: [Int: Int]) {
        state.update { $0.passes = passes }
    }

    func end() {
        state.update { state in
            for call in state.held { call.release() }
            state = State()
        }
    }

    func take(_ call: HeldCall) -> Bool {
        guard call.facts.kind == CSECCOMP_SEND else { return false }
        var isHeld = false
        state.update { state in
            guard let passes = state.passes[call.member], Self.isOnSocket(call) else { return }
            isHeld = passes == 0
            if isHeld {
                state.held.append(call)
            } else {
                state.passes[call.member] = passes - 1
            }
        }
        return isHeld
    }

    private static func isOnSocket(_ call: HeldCall) -> Bool {
        AtomicFile.linkTarget("/proc/\(call.facts.thread)/fd/\(call.facts.descriptor)")?.hasPrefix("socket:") == true
    }
}
