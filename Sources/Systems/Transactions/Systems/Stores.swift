import Isolation
import ProtocolKit
import Workload

/// Adds the transactional stores to a registry.
@inlinable
public func registerTransactions<R: SystemRegistry>(_ registry: inout R) {
    registry.add(TwoPhaseLockingSystem.self)
    registry.add(OptimisticSystem.self)
    registry.add(MultiVersionSystem.self)
    registry.add(PercolatorSystem.self)
}

/// A store under two-phase locking.
public struct TwoPhaseLockingSystem: StoreSystem {
    public static let descriptor = SystemDescriptor(
        store: "2pl", "interactive transactions under two-phase locking, committed in two phases",
        source: "Eswaran, Gray, Lorie & Traiger 1976; Rosenkrantz, Stearns & Lewis 1978", options: Self.self
    ).noting(.twoPhaseLocking)

    public let design: StoreDesign

    public init(_ options: inout OptionReader) {
        let policy = options.choice(
            "locking", default: LockPolicy.waitDie,
            "on a conflict the younger aborts or the older waits, the older aborts the younger, or the newcomer aborts")
        let fault = options.plantedFault(among: [StoreFault.releaseEarly, .voteBeforeSync])
        let control = TwoPhaseLocking(policy: policy, fault: fault)
        design = StoreDesign(
            settings: StoreSettings(&options, control: control, level: .strictSerializable, fault: fault))
    }

    /// Any of the policies.
    public static func rareChoices(_ random: inout SeededGenerator) -> [(name: String, value: String)] {
        [("locking", LockPolicy.allCases[random.below(LockPolicy.allCases.count)].rawValue)]
    }
}

/// A store under optimistic concurrency control.
public struct OptimisticSystem: StoreSystem {
    public static let descriptor = SystemDescriptor(
        store: "occ", "interactive transactions that take no locks until their reads are validated",
        source: "Kung & Robinson, TODS 6(2), 1981", options: Self.self
    ).noting(.optimisticValidation)

    public let design: StoreDesign

    public init(_ options: inout OptionReader) {
        let fault = options.plantedFault(among: [StoreFault.skipValidation, .unlockReads])
        let control = OptimisticValidation(fault: fault)
        design = StoreDesign(
            settings: StoreSettings(&options, control: control, level: .strictSerializable, fault: fault))
    }
}

/// A multi-version store with three isolation levels.
public struct MultiVersionSystem: StoreSystem {
    private enum Level: String, CaseIterable {
        case readCommitted = "read-committed"
        case snapshotIsolation = "snapshot-isolation"
        case serializable
    }

    public static let descriptor = SystemDescriptor(
        store: "mvcc", "interactive transactions that read versions instead of taking locks, at three isolation levels",
        source: "Berenson et al. 1995; Cahill, Röhm & Fekete 2008", options: Self.self
    ).noting(.multiVersion)

    public let design: StoreDesign

    public init(_ options: inout OptionReader) {
        let chosen = options.choice("level", default: Level.snapshotIsolation, "the isolation level")
        let fault = options.plantedFault(among: [StoreFault.reuseTimestamp, .collectEarly, .skipCertification])
        let control = MultiVersion(hasSnapshots: chosen != .readCommitted, fault: fault)
        let level = IsolationLevel(rawValue: chosen.rawValue) ?? .snapshotIsolation
        design = StoreDesign(settings: StoreSettings(&options, control: control, level: level, fault: fault))
    }

    /// Any of the levels.
    public static func rareChoices(_ random: inout SeededGenerator) -> [(name: String, value: String)] {
        [("level", Level.allCases[random.below(Level.allCases.count)].rawValue)]
    }
}

/// A multi-version store whose clients coordinate their commits.
public struct PercolatorSystem: StoreSystem {
    public static let descriptor = SystemDescriptor(
        store: "percolator", "interactive transactions on snapshots, which the client commits through a primary lock",
        source: "Peng & Dabek, OSDI 2010, section 2.2", options: Self.self
    ).noting(.percolator)

    public let design: StoreDesign

    public init(_ options: inout OptionReader) {
        let fault = options.plantedFault(among: [StoreFault.commitBeforePrewrites])
        design = StoreDesign(
            settings: StoreSettings(
                &options, control: SnapshotPrewrite(), level: .snapshotIsolation, fault: fault,
                isCommittedByClients: true))
    }
}
