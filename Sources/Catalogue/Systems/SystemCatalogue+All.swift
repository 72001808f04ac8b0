import Commit
import CommitRuntimes
import Consensus
import ConsensusRuntimes
import Database
import DatabaseRuntimes
import FileSystem
import FileSystemRuntimes
import Harness
import LedgerRuntimes
import Ledgers
import LoadGeneration
import LockRuntimes
import LockServiceRuntimes
import LockServices
import Locks
import Placement
import ProtocolKit
import RESPServers
import RealSystems
import Records
import Routing
import RoutingRuntimes
import ThreadLocks
import TransactionRuntimes
import Transactions

extension SystemCatalogue {
    /// Every system that comes with this project.
    public static let all: SystemCatalogue = {
        var catalogue = SystemCatalogue()
        var (first, routing) = (CompiledFamily(), CompiledFamily())
        first.addConsensus()
        first.addLedgers()
        first.addFileSystem()
        first.addLocks()
        first.addLockServices()
        first.addCommit()
        first.addTransactions()
        first.addDatabases()
        routing.addRouting()
        catalogue.add(first)
        for lock in ThreadLockCatalogue.entries { catalogue.add(CatalogueEntry(threadLock: lock)) }
        catalogue.add(.threadStack)
        for function in PlacementCatalogue.entries { catalogue.add(CatalogueEntry(placement: function)) }
        catalogue.add(routing)
        guard let singleServer = try? catalogue.cluster(named: UnreplicatedSystem.descriptor.name) else {
            preconditionFailure("the single server is among the replicated systems")
        }
        var load = singleServer.load
        load.compiled = .lean()
        catalogue.addServersElsewhere(load: load)
        for product in OutsideEntry.products(singleServerLoad: load) { catalogue.add(CatalogueEntry(product)) }
        catalogue.files = SystemFileShelf(describe: OutsideEntry.described)
        catalogue.markChecked()
        return catalogue
    }()

    private mutating func add(_ family: CompiledFamily) {
        for system in family.systems { add(CatalogueEntry(cluster: ClusterEntry(compiled: system))) }
    }

    /// Adds external servers, which belong to no family and are reached by address. The load uses the client for a
    /// single key-value server. Their theoretical operation costs are unknown.
    private mutating func addServersElsewhere(load: LoadEntry) {
        add(
            CatalogueEntry(
                SystemDescriptor(
                    name: "resp", family: .consensus,
                    summary: "any server that speaks the Redis protocol; needs connect: host:port",
                    source: "Redis serialization protocol specification, version 2", defaultNodes: 1, nodeRange: 1...64
                ).noting(.respServer),
                subject: .external, aliases: ServerIdentity.names.filter { !ServerIdentity.managed.contains($0) },
                client: load))
    }
}

extension SystemNotes {
    fileprivate static let respServer = SystemNotes(
        behaviour: [
            """
            Rows use the name and the durability that the server reports. Without `INFO`, these and its processor \
            time are unknown.
            """,
            "Several addresses are the nodes of one system. To compare two servers, run each.",
            "Only the first primary among them gets load. A replica gets none, even after a failover.",
        ],
        verdict: [
            """
            An error reply counts as not done only if it says so, as `READONLY`, `OOM` and `NOPERM` do. After any \
            other error the outcome is unknown.
            """
        ],
        leavesOut: [
            "This client has no TLS, Sentinel or routing by slots. The system `redis` has them."
        ])
}

/// The families of systems whose nodes exchange messages.
public enum ClusterFamilies {
    /// Hands every cluster system of this project to `registry`, with its type.
    public static func register<Registry: SystemRegistry>(in registry: inout Registry) {
        registerConsensus(&registry)
        registerLedgers(&registry)
        registerFileSystem(&registry)
        registerLocks(&registry)
        registerLockServices(&registry)
        registerCommit(&registry)
        registerTransactions(&registry)
        registerDatabases(&registry)
        registerRouting(&registry)
    }
}
