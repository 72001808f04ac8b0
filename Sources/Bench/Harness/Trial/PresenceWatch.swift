import Deployments
import Dispatch
import Measurement
import RESPServers
import Records
import Synchronization

/// Notes when servers go away and come back during the user's commands. The load's clients may have turned to others.
final class PresenceWatch: Sendable {
    private static let pauseMilliseconds = 200

    private let logs: Mutex<[AbsenceLog]>
    private let isStopped = DispatchSemaphore(value: 0)
    private let looking = DispatchGroup()

    /// - Parameter names: those of the addresses under `--connect`; empty for nodes.
    init(of deployment: any Deployment, names: [String], windowStart: UInt64) {
        let addresses = deployment.addresses
        let look = deployment.abilities.presence ?? { Presence(connectingTo: addresses[$0]) }
        logs = Mutex(addresses.indices.map { AbsenceLog(of: names.indices.contains($0) ? names[$0] : "node \($0)") })
        let time: @Sendable () -> UInt64 = { max(windowStart, MonotonicClock.now()) - windowStart }
        // A silent server must not delay the looks at the others.
        for server in addresses.indices {
            DispatchQueue(label: "coordbench.presence").async(group: looking) { [self] in
                repeat {
                    let asked = time()
                    let presence = look(server)
                    logs.withLock { $0[server].note(presence, asked: asked, answered: time()) }
                } while isStopped.wait(timeout: .now() + .milliseconds(Self.pauseMilliseconds)) == .timedOut
                isStopped.signal()
            }
        }
    }

    var absences: [ServerAbsence] { logs.withLock { $0.flatMap(\.absences) } }

    /// Ends the watch, and waits for its last looks.
    func stop() {
        isStopped.signal()
        looking.wait()
    }
}
