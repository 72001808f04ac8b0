import Deployments
import Dispatch
import LoopbackRuntime
import Measurement
import RESPServers
import Records
import Synchronization

/// Notes when servers go away and come back during the user's commands. The load's clients may have turned to others.
final class PresenceWatch: Sendable {
    private struct Server {
        var log: AbsenceLog
        /// When the look began that is under way.
        var asked: UInt64?
    }

    /// A look that has waited this long shows a silence before it ends.
    private static let silenceNanoseconds = UInt64.seconds(1)

    private let windowStart: UInt64
    private let servers: Mutex<[Server]>
    private let isStopped = Atomic(false)
    private let looking = DispatchGroup()

    /// - Parameter names: those of the addresses under `--connect`; empty for nodes.
    init(of deployment: any Deployment, names: [String], windowStart: UInt64) {
        let probes =
            deployment.abilities.presenceProbes?() ?? deployment.addresses.map(PresenceProbe.init(connectingTo:))
        let logs = probes.enumerated().map { place, probe in
            let listed = names.indices.contains(place) ? names[place] : "node \(place)"
            return AbsenceLog(of: probe.unlistedAddress ?? listed, hasAnswered: probe.unlistedAddress == nil)
        }
        self.windowStart = windowStart
        servers = Mutex(logs.map { Server(log: $0) })
        // A silent server must not delay the looks at the others.
        for (place, probe) in probes.enumerated() {
            DispatchQueue(label: "coordbench.presence").async(group: looking) { [self] in watch(place, with: probe) }
        }
    }

    var absences: [ServerAbsence] {
        servers.withLock { $0 }.flatMap { server in
            var log = server.log
            if let asked = server.asked, now > asked + Self.silenceNanoseconds {
                log.note(.silent, asked: asked, answered: now)
            }
            return log.absences
        }
    }

    /// Ends the watch, and waits for its last looks.
    func stop() {
        isStopped.store(true, ordering: .relaxed)
        looking.wait()
    }

    private var now: UInt64 { max(windowStart, MonotonicClock.now()) - windowStart }

    private func watch(_ place: Int, with probe: PresenceProbe) {
        let isOver: @Sendable () -> Bool = { [self] in isStopped.load(ordering: .relaxed) }
        while !isOver() {
            let asked = now
            servers.withLock { $0[place].asked = asked }
            let presence = probe.look(isOver)
            servers.withLock {
                $0[place].log.note(presence, asked: asked, answered: now)
                $0[place].asked = nil
            }
            if !isOver() { Pause.milliseconds(200) }
        }
    }
}
