import CSeccomp
import Deployments
import Glibc
import Measurement
import Records

/// Holds back what adapters send or change in files, so that it happens long after a library has decided on it.
///
/// A signal would have to strike in the microseconds between a library's last check and its call.
final class RequestHold: CallWatcher {
    /// What becomes of an adapter's next calls.
    enum Lead {
        /// All that follow these wait.
        case passes(Int)
        /// The same, but these sends break their connections. Files aren't touched meanwhile.
        case failures(Int)
        /// The send after so many reaches its server, and no reply comes back. No call waits.
        case lostReply(after: Int, ReplyLoss)
    }

    private struct State {
        /// By each adapter's number in ``Links``. The calls of the others go through.
        var leads: [Int: Lead] = [:]
        var held: [HeldCall] = []
        /// The adapters of which a call has failed, waits or gets no reply.
        var struck: Set<Int> = []
        var latestFailure: UInt64 = 0
        /// Copies of the sockets that get no reply. They keep the connections open for the requests.
        var deafSockets: [Int32] = []
    }

    private let state = Guarded(State())

    var watchedCalls: UInt32 { CSECCOMP_REQUESTS }

    /// How many adapters have had such a call since the hold began.
    var struckAdapters: Int { state.value.struck.count }

    var latestFailure: UInt64 { state.value.latestFailure }

    func begin(_ leads: [Int: Lead]) {
        state.update { $0.leads = leads }
    }

    func end() {
        state.update { state in
            for call in state.held { call.release() }
            for socket in state.deafSockets {
                shutdown(socket, Int32(SHUT_RDWR))
                cseccomp_deafen(socket, false)
                close(socket)
            }
            state = State()
        }
    }

    func take(_ call: HeldCall) -> Bool {
        var isTaken = false
        state.update { state in
            guard let lead = state.leads[call.member], let target = call.writeTarget else { return }
            switch lead {
            case .passes(0), .failures(0):
                state.held.append(call)
            case .passes(let count):
                state.leads[call.member] = .passes(count - 1)
                return
            case .failures(let count):
                guard target == .connection, Self.breakConnection(of: call) else { return }
                state.leads[call.member] = .failures(count - 1)
                state.latestFailure = MonotonicClock.now()
            case .lostReply(let count, let loss):
                guard target == .connection else { return }
                state.leads[call.member] = count > 0 ? .lostReply(after: count - 1, loss) : nil
                guard count == 0, let socket = Self.deafenSocket(of: call, loss) else { return }
                state.deafSockets.append(socket)
                state.struck.insert(call.member)
                return
            }
            state.struck.insert(call.member)
            isTaken = true
        }
        return isTaken
    }

    /// The error alone wouldn't do. After a failed send, libpq waits for the connection's end.
    private static func breakConnection(of call: HeldCall) -> Bool {
        guard let socket = call.copySocket() else { return false }
        shutdown(socket, Int32(SHUT_RDWR))
        close(socket)
        call.answer(error: ECONNRESET)
        return true
    }

    /// The send must succeed, since a library may rightly repeat a request that it couldn't send.
    private static func deafenSocket(of call: HeldCall, _ loss: ReplyLoss) -> Int32? {
        guard let socket = call.copySocket() else { return nil }
        cseccomp_deafen(socket, true)
        // This alone would let a quick reply be read.
        if loss == .endOfConnection { shutdown(socket, Int32(SHUT_RD)) }
        return socket
    }
}
