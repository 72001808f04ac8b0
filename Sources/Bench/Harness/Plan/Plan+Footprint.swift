import ProtocolKit
import Records

extension SystemCatalogue {
    /// The data that trials would put on running servers, and its removal; empty if none has `--connect`.
    package func footprints(of trials: [PlannedTrial]) throws -> String {
        try trials.filter { !$0.connect.isEmpty }.compactMap(footprint).uniqued().joined(separator: "\n\n")
    }

    private func footprint(of trial: PlannedTrial) throws -> String? {
        let system = try resolve(trial)
        guard let client = system.entry.client else { return nil }
        let own = system.outside?.sweepable?.footprint(of: trial)
        // Only its author knows what another system creates.
        guard own != nil || (system.outside == nil && (system.entry.cluster == nil || client.runsOnRedis)) else {
            return nil
        }
        let footprint = own ?? Footprint(ofRedisProtocol: trial)
        let lines = [
            "\(trial.variant) on \(trial.connect.joined(separator: ", "))",
            "  creates    \(footprint.creates)",
            "  opens      about \(footprint.connections) connections",
            "  removes    \(footprint.removal), at the end and after Ctrl-C",
            footprint.stays.map { "  leaves     \($0)" },
            "  if killed  \(system.cleaningCommand(after: trial))",
        ]
        return lines.compactMap { $0 }.joined(separator: "\n")
    }
}
