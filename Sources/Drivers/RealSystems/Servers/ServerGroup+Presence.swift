import Deployments
import Measurement
import Records

/// Asks a server something that changes nothing, and says whether it serves.
typealias ServerLook = @Sendable (Seat, Call<Bool>) -> Void

extension ServerGroup {
    /// A paused pooler keeps each connection that is given up, so a look waits long.
    private static var lookNanoseconds: UInt64 { .seconds(60) }

    func look(at member: Int, _ seat: Seat, _ call: Call<Bool>) {
        let question = Call<MemberStatus>(seat.hub, started: call.started) { outcome in
            switch outcome {
            case .success(let status): call.answer(status.isServing)
            case .failure(let failure): call.fail(failure)
            }
        }
        status(of: member, seat, question)
    }

    func unlistedServers(_ control: Control) -> [(address: String, look: ServerLook)] { [] }

    func presenceProbes(_ control: Control) -> [PresenceProbe] {
        let listed = endpoints.indices.map { member in
            PresenceProbe(look: Self.presence(by: { [self] in look(at: member, $0, $1) }, control))
        }
        let unlisted = unlistedServers(control).map {
            PresenceProbe(unlistedAddress: $0.address, look: Self.presence(by: $0.look, control))
        }
        return listed + unlisted
    }

    private static func presence(by look: @escaping ServerLook, _ control: Control) -> PresenceProbe.Look {
        { [limit = lookNanoseconds] isStopped in
            switch control.askEach([0], within: limit, isStopped: isStopped, { look($1, $2) })[0] {
            case .success(let serves): return serves ? .serving : .refusing
            case .failure(let failure):
                if ServerErrorRecord.isClosedPort(failure.text) { return .closed }
                return [.timedOut, .unreachable].contains(failure.error) && !failure.isRefusal ? .silent : .refusing
            }
        }
    }
}
