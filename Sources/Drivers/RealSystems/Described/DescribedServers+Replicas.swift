import LoopbackRuntime
import Measurement
import ProtocolKit

// The drivers of Redis and PostgreSQL load only primaries, so the history says nothing about a replica.
extension DescribedServers {
    private var replicated: (any ReplicatedServers)? { lent?.servers as? any ReplicatedServers }

    /// Waits before the load until the replicas follow. A replica that has no data yet can't take over.
    func surveyReplicas(_ control: Control) {
        guard let replicated else { return }
        let patience = Patience(nanoseconds: system.file.startNanoseconds, isCancelled: control.isCancelled)
        guard let (mark, found) = try? replicateMark(on: replicated, patience, control) else { return }
        rejoining.update {
            $0.mark = mark
            $0.unreadablePorts = Set(found.keys.filter { found[$0] == false })
        }
    }

    /// Says which running replica lacks a new write or an old one; nil if none does.
    func awaitReplicas(_ patience: Patience, _ control: Control) -> String? {
        guard let replicated, endpoints.count - rejoining.value.killed.count > 1 else { return nil }
        guard let mark = rejoining.value.mark else { return "the replicas couldn't be checked before the load" }
        do {
            let found = try replicateMark(on: replicated, patience, control).found
            if let server = firstRunningServer(lackingMarkIn: found) {
                return "after the faults, a write to the primary couldn't be read at \(server) within the start-timeout"
            }
        } catch {
            return "after the faults, a write found no primary (\(error))"
        }
        let found = replicated.read(mark: mark, control)
        // If the primary has lost its data, the history decides.
        guard found.values.contains(true), let server = firstRunningServer(lackingMarkIn: found) else { return nil }
        return "after the faults, \(server) lacked an older write that others still had"
    }

    /// Writes marks until one can be read at every running server, or the time is over. Returns the last one.
    private func replicateMark(on servers: any ReplicatedServers, _ patience: Patience, _ control: Control) throws -> (
        mark: Int, found: [UInt16: Bool]
    ) {
        var lag = UInt64.seconds(1)
        while true {
            // A late failover may lose a mark, so each round has a new one.
            let mark = Int.random(in: 1..<1 << 30)
            do {
                try servers.write(mark: mark, control)
            } catch  where !patience.isOver {
                Pause.milliseconds(100)
                continue
            }
            let round = Patience(nanoseconds: lag)
            repeat {
                Pause.milliseconds(50)
                let found = servers.read(mark: mark, control)
                if firstRunningServer(lackingMarkIn: found) == nil || patience.isOver { return (mark, found) }
            } while !round.isOver
            lag *= 2
        }
    }

    private func firstRunningServer(lackingMarkIn found: [UInt16: Bool]) -> String? {
        for port in found.keys.sorted() where found[port] == false && !rejoining.value.unreadablePorts.contains(port) {
            guard let node = layout?.ports.firstIndex(where: { $0.contains(port) }) else { return "port \(port)" }
            if !rejoining.value.killed.contains(node) { return "node \(node)" }
        }
        return nil
    }
}
