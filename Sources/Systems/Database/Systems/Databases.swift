import Isolation
import KeyValue
import ProtocolKit
import Transactions

/// Adds the sharded database to a registry, once for each of its loads.
@inlinable
public func registerDatabases<R: SystemRegistry>(_ registry: inout R) {
    registry.add(ShardedDatabaseSystem.self)
    registry.add(ScanningDatabaseSystem.self)
    registry.add(TransactionalDatabaseSystem.self)
}

/// The database under the key-value load.
public struct ShardedDatabaseSystem: DatabaseSystem {
    public typealias ProvidedService = KeyValueService

    public static let descriptor = SystemDescriptor(
        database: "sharded-db", family: .consensus,
        "key-value store whose partitions are Raft groups that split and move",
        source: "Corbett et al., OSDI 2012; Taft et al., SIGMOD 2020; Huang et al., VLDB 2020", options: Self.self
    ).noting(.shardedDatabase)

    public let options: DatabaseOptions

    public init(_ options: inout OptionReader) {
        self.options = DatabaseOptions(
            &options, partitions: 64,
            faults: [
                .keepOldRange, .skipConfirmation, .skipSync, .acknowledgeBeforeQuorum,
                .noTruncate, .truncateAlways, .forgetNoOperation,
            ])
    }

    public func makeClient(number: Int, members: [NodeID], preferred: NodeID, timeoutNanoseconds: UInt64)
        -> PartitionClient<PlainCall>
    {
        PartitionClient(members: members, preferred: preferred, timeoutNanoseconds: timeoutNanoseconds)
    }

    /// A minority of a partition's replicas may fail.
    public func faultModel(nodes: Int) -> FaultModel { faultModel(nodes: nodes, includesClients: false) }

    /// Raft's costs among the replicas of one partition, whatever the number of nodes.
    public func costs(nodes: Int) -> [OperationCost] {
        [cost(of: "get", nodes: nodes, writes: false), cost(of: "put", nodes: nodes, writes: true)].compactMap(\.self)
    }

    /// Splits and moves all the time, and what exposes each planted fault.
    public static func circumstances(for mutation: String?) -> Circumstances {
        switch DatabaseFault(named: mutation) {
        case .keepOldRange: ["seeds alike", "faults none", "think 2ms", "operations 600", "sync 1ms..5ms"]
        case .skipConfirmation:
            [
                "seeds alike", "nodes 3", "clients 8", "users 1", "operations 600", "timeout 30ms", "think 8ms",
                "keys 2",
                "workload get=95,put=5", "options partitions=1,reshape-ms=0", "faults none", lateNews,
            ]
        case .skipSync:
            ["seeds alike", "think 2ms", "sync 5ms..40ms", "unsynced lost", "crash every 30ms for 1ms..20ms"]
        case .acknowledgeBeforeQuorum, .noTruncate:
            oneGroup.with("options election-ms=20", "partition every 60ms for 20ms..80ms", "think 2ms", "timeout 30ms")
        case .truncateAlways:
            oneGroup.with(
                "workload put", "think 3ms", "sync 1ms..5ms", "duplicate 0.1", "reorder 0.5",
                "crash every 100ms for 5ms..100ms")
        default: restless
        }
    }

    private static let oneGroup: Circumstances = ["seeds alike", "nodes 3", "options partitions=1,election-ms=60"]

    /// Node 0 hears the others later and later, so it goes on leading when they no longer hear it.
    private static var lateNews: String {
        let delays = (1...6).flatMap { step in [1, 2].map { "@\(50 * step)ms delay \($0)>0 \(40 * step)ms; " } }
        return "script " + delays.joined() + "@350ms one-way 0>1,2; @800ms heal"
    }
}

/// The database under range scans.
public struct ScanningDatabaseSystem: DatabaseSystem {
    public typealias ProvidedService = ScanService

    public static let descriptor = SystemDescriptor(
        database: "sharded-db-scan", family: .consensus,
        "range scans on sharded-db, whose partitions are then ranges of keys",
        source: "Cooper et al., SoCC 2010, workload E", options: Self.self
    ).noting(.scanningDatabase)

    public let options: DatabaseOptions

    public init(_ options: inout OptionReader) {
        self.options = DatabaseOptions(
            &options, partitioning: .range, partitions: 1, splitKeys: 200, faults: [.stopAtBoundary])
    }

    public func makeClient(number: Int, members: [NodeID], preferred: NodeID, timeoutNanoseconds: UInt64)
        -> PartitionClient<ScanCall>
    {
        PartitionClient(members: members, preferred: preferred, timeoutNanoseconds: timeoutNanoseconds)
    }

    /// A scan is one command for each partition.
    public static var takesServiceCommands: Bool { false }

    /// A minority of a partition's replicas may fail.
    public func faultModel(nodes: Int) -> FaultModel { faultModel(nodes: nodes, includesClients: false) }

    /// The keys have seven digits.
    public func objection(to workload: WorkloadOptions) -> String? {
        workload.keyCount > ScanKeys.most ? "scans have at most \(ScanKeys.most) keys; lower --key-count" : nil
    }

    /// The costs inside one partition. A scan pays them in each partition that it touches.
    public func costs(nodes: Int) -> [OperationCost] {
        guard options.splitKeys ?? .max >= 200 else { return [] }
        return [cost(of: "scan", nodes: nodes, writes: false), cost(of: "put", nodes: nodes, writes: true)].compactMap(
            \.self)
    }

    /// Splits and moves all the time, while keys come and go.
    public static func circumstances(for mutation: String?) -> Circumstances {
        mutation == nil ? restless.with("workload scan=40,put=40,delete=15,get=5") : ["faults none"]
    }
}

/// The database under transactions.
public struct TransactionalDatabaseSystem: DatabaseSystem {
    public typealias ProvidedService = TransactionService

    public static let descriptor = SystemDescriptor(
        database: "sharded-db-txn", family: .commit,
        "transactions on snapshots of sharded-db, whose decisions are replicated",
        source: "Peng & Dabek, OSDI 2010; Huang et al., VLDB 2020, section 5.1", options: Self.self
    ).noting(.transactionalDatabase)

    public let options: DatabaseOptions
    private let retries: RetryPolicy

    public init(_ options: inout OptionReader) {
        retries = RetryPolicy(&options)
        let lockTime = options.timeout(
            "lock-ttl", 10...60_000, default: 500,
            "milliseconds between a partition's looks at its locks; it aborts an undecided transaction that is as old as a lock of the look before"
        )
        self.options = DatabaseOptions(
            &options, partitions: 8, lockTime: lockTime,
            faults: [.ignoreLocks, .dropLocks, .forgetReads, .commitBeforePrewrites])
    }

    public func makeClient(number: Int, members: [NodeID], preferred: NodeID, timeoutNanoseconds: UInt64)
        -> TransactionClient
    {
        TransactionClient(
            members: members, preferred: preferred, timeoutNanoseconds: timeoutNanoseconds, retries: retries,
            fault: options.fault)
    }

    /// No single command is an operation: clients build each transaction from several.
    public static var takesServiceCommands: Bool { false }

    /// Snapshot isolation.
    public var promise: IsolationPromise { IsolationPromise(.snapshotIsolation) }

    /// A minority of a partition's replicas may fail, and clients may crash in the middle of a commit.
    public func faultModel(nodes: Int) -> FaultModel { faultModel(nodes: nodes, includesClients: true) }

    /// The cost of an audit: a timestamp from the group of all nodes, and eight reads. The messages and syncs of a
    /// transfer depend on which of its partitions share nodes.
    public func costs(nodes: Int) -> [OperationCost] {
        guard let read = cost(of: "", nodes: nodes, writes: false) else { return [] }
        return [
            OperationCost(
                kind: "bank-audit", outcome: "committed", messageDelays: (nodes == 1 ? 2 : 4) + 8 * read.messageDelays,
                messages: 2 * (nodes - 1) + 8 * read.messages, clientMessages: 18, syncDelays: 0, syncs: 0, disksBusy: 0
            )
        ]
    }

    /// All kinds of transaction while partitions split and move, and what exposes each planted fault.
    public static func circumstances(for mutation: String?) -> Circumstances {
        guard mutation == nil else { return ["seeds alike", "think 1ms", "faults none", "sync 1ms..5ms"] }
        return restless.with(
            "timeout 2s", "options lock-ttl=100",
            "workload list-append=50,write-skew=20,long=2,ycsb=12,bank=12,bank-audit=4")
    }
}
