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
import LockRuntimes
import LockServiceRuntimes
import LockServices
import Locks
import Placement
import ProtocolKit
import RealSystems
import Routing
import RoutingRuntimes
import ThreadLocks
import TransactionRuntimes
import Transactions

extension SystemCatalogue {
    /// Every system that comes with this project.
    public static let all: SystemCatalogue = {
        var catalogue = SystemCatalogue()
        catalogue.addConsensus()
        catalogue.addLedgers()
        catalogue.addFileSystem()
        catalogue.addLocks()
        catalogue.addLockServices()
        catalogue.addCommit()
        catalogue.addTransactions()
        catalogue.addDatabases()
        for lock in ThreadLockCatalogue.entries { catalogue.add(CatalogueEntry(threadLock: lock)) }
        catalogue.add(.threadStack)
        for function in PlacementCatalogue.entries { catalogue.add(CatalogueEntry(placement: function)) }
        catalogue.addRouting()
        catalogue.addServersElsewhere()
        catalogue.addRealSystems(singleServerLoad: singleServerLoad)
        catalogue.markChecked()
        return catalogue
    }()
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
