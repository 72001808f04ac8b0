import Deployments
import LoopbackRuntime
import Measurement
import ProtocolKit

/// Servers whose replicas get no load. Only a write that reaches a replica shows that it follows its primary.
protocol ReplicatedServers: ServerGroup {
    /// Writes a number through the primaries, beside the load's data.
    func write(mark: Int, among running: [Int], _ control: Control) throws

    /// The names of the running servers at which a read doesn't find that number.
    func servers(lacking mark: Int, among running: [Int], _ control: Control) throws -> [String]
}

extension ReplicatedServers {
    /// Waits until a new write can be read at every running server. Returns why it can't; nil if it can.
    func awaitReplication(among running: [Int], _ patience: Patience, _ control: Control) -> String? {
        var lag = UInt64.seconds(1)
        while true {
            // A late failover may lose a mark, so each round has a new one.
            let round = Patience(nanoseconds: lag) { patience.isOver }
            let trouble = replicate(Int.random(in: 1..<1 << 30), among: running, round, control)
            if trouble == nil || patience.isOver { return trouble }
            lag = min(2 * lag, .seconds(60))
            Pause.milliseconds(100)
        }
    }

    private func replicate(_ mark: Int, among running: [Int], _ patience: Patience, _ control: Control) -> String? {
        do {
            try write(mark: mark, among: running, control)
            while let server = try servers(lacking: mark, among: running, control).first {
                if patience.isOver {
                    return "after the faults, a write to the primary could never be read at \(server)"
                }
                Pause.milliseconds(50)
            }
            return nil
        } catch {
            return "after the faults, the replicas couldn't be checked: \(error)"
        }
    }
}
