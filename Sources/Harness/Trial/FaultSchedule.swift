import LoopbackRuntime
import Measurement
import ProtocolKit
import Records

/// Injects a trial's faults into a running cluster at their scheduled times.
struct FaultSchedule {
    let faults: [TimedFault]
    let cluster: any RunningCluster
    let leader: NodeID

    /// Injects each fault at its time, until the window ends. Then heals cuts and resumes paused nodes, so that the
    /// judge can read at the end.
    ///
    /// - Parameters:
    ///   - start: the window's start.
    ///   - isOver: waits at most until the given time, and returns whether the window has ended.
    ///   - strike: applies a fault to the clients.
    func run(
        start: UInt64, isOver: (_ until: UInt64) -> Bool, strike: (Fault) -> Void
    ) -> [FaultRecord] {
        var records: [FaultRecord] = []
        var (paused, armed): ([NodeID], [NodeID]) = ([], [])
        var sequence = FaultSequence()
        for timed in faults {
            guard !isOver(start + timed.afterNanoseconds) else { break }
            var record = FaultRecord(fault: timed.text, afterNanoseconds: MonotonicClock.now() &- start)
            do {
                let fault = try timed.fault(leader: leader, in: &sequence)
                record.fault = "\(fault)"
                // Clients notice a kill before it is complete, so its period must begin first.
                let isKill = if case .kill = fault { true } else { false }
                if isKill { strike(fault) }
                try cluster.apply(fault)
                if !isKill { strike(fault) }
                if case .pause(let node) = fault { paused.append(node) }
                if case .killAt(let node, _) = fault { armed.append(node) }
            } catch {
                record.failure = "\(error)"
            }
            records.append(record)
        }
        while !isOver(.max) {}
        try? cluster.apply(.heal)
        for node in paused { try? cluster.apply(.resume(node)) }
        for node in armed { try? cluster.kill(Int(node.rawValue), at: nil) }
        return records
    }
}
