import ProtocolKit
import Records
import Simulation
import Verification
import Workload

/// Simulates the known failure cases of locks with leases.
///
/// Three clients contend for one lock. The load is the same in all cases, and nothing else goes wrong. Half of the
/// holds end with a write to the guarded resource, if the locks have tokens.
enum LockFailureCases {
    private static let seeds: ClosedRange<UInt64> = 1...5
    private static let lease = UInt64.milliseconds(100)

    /// The results of a variant of a lock service in every case.
    static func records(of entry: ClusterEntry, _ variant: Variant) throws(OptionError) -> [LockFailureRecord] {
        var records: [LockFailureRecord] = []
        for failure in LockFailureRecord.Case.allCases {
            var record = LockFailureRecord(variant: variant.description, failure: failure)
            for seed in seeds {
                record.add(try Simulation(entry.simulated, options: options(entry, variant, failure, seed)).run())
            }
            records.append(record)
        }
        return records
    }

    private static func options(
        _ entry: ClusterEntry, _ variant: Variant, _ failure: LockFailureRecord.Case, _ seed: UInt64
    ) -> SimulationOptions {
        var options = SimulationOptions(for: entry.simulated, seed: seed)
        options.variant = variant.options
        options.usersPerClient = 1
        options.operations = 120
        options.thinkNanoseconds = .milliseconds(5)
        options.workload.keyCount = 1
        options.workload.leaseNanoseconds = lease
        options.workload.holdNanoseconds = failure == .lateRelease ? lease + lease / 5 : lease / 5
        options.operationTimeoutNanoseconds = .seconds(2)
        options.livenessOperations = 0
        if failure == .lostData { options.durability = .memory }
        options.faults = .script(script(failure))
        return options
    }

    /// A script that injects the failure ten times.
    private static func script(_ failure: LockFailureRecord.Case) -> [ScheduledFault] {
        (0..<10).flatMap { strike -> [ScheduledFault] in
            let start = UInt64.milliseconds(70) + UInt64(strike) * 4 * lease
            let server = NodeID(0)
            switch failure {
            case .pausedHolder:
                return [
                    ScheduledFault(at: start, .client(strike % 3, .pause)),
                    ScheduledFault(at: start + 2 * lease, .client(strike % 3, .resume)),
                ]
            case .lateRelease: return []
            case .clockJump: return [ScheduledFault(at: start, .clockJump(server, nanoseconds: Int64(10 * lease)))]
            case .lostData:
                return [
                    ScheduledFault(at: start, .kill(server)),
                    ScheduledFault(at: start + .milliseconds(1), .restart(server)),
                ]
            }
        }
    }
}

extension LockFailureRecord {
    fileprivate mutating func add(_ result: SimulationResult) {
        func figure(_ name: String) -> Double? { result.figures.first { $0.name == name }?.value }
        runs += 1
        if result.verdicts.contains(where: { $0.property == "mutual-exclusion" && $0.verdict.isViolated }) {
            brokenRuns += 1
        }
        overlaps += Int(figure("lock_overlaps") ?? 0)
        if let refused = figure("stale_writes_refused"), let accepted = figure("stale_writes_accepted") {
            staleWritesRefused = (staleWritesRefused ?? 0) + Int(refused)
            staleWritesAccepted = (staleWritesAccepted ?? 0) + Int(accepted)
        }
        if let wait = figure("longest_wait_ns") {
            longestWaitNanoseconds = max(longestWaitNanoseconds ?? 0, UInt64(wait))
        }
    }
}

extension SystemCatalogue {
    /// The results of a variant in the known failure cases of locks. Empty for other systems, and for locks whose
    /// clients are co-located with the nodes.
    ///
    /// - Throws: ``CatalogueError`` for a system without nodes, `OptionError` for options that it doesn't have.
    package func lockFailures(_ variant: Variant) throws -> [LockFailureRecord] {
        let entry = try cluster(named: variant.system)
        guard entry.service.name == "lock",
            try entry.faultModel(variant.options, entry.descriptor.defaultNodes).includesClients
        else { return [] }
        return try LockFailureCases.records(of: entry, variant)
    }
}
