import Consensus
import ProtocolKit
import Replication

/// The options of the file system.
struct FileSystemOptions: SystemOptions {
    let nameNodes: Int
    let replicas: Int
    let zones: Int
    let blockBytes: Int
    let fileBytes: Int
    let capacityBytes: Int
    let leaseNanoseconds: UInt64
    let deadNanoseconds: UInt64
    let rot: Int
    let raft: RaftOptions
    let fault: FileSystemFault?

    init(_ options: inout OptionReader) {
        nameNodes = options.integer(
            "name-nodes", 1...9, default: 3, "how many of the nodes keep the names; the others are data nodes")
        replicas = options.integer(
            "replicas", 1...9, default: 3, "copies of a block; while nodes are down, a write needs a majority of them")
        zones = options.integer(
            "zones", 1...63, default: 3,
            "zones that the data nodes belong to in turn; a block is in as many as possible")
        blockBytes = options.integer(
            "block-bytes", 16...FileLimits.blockBytes, default: 8 << 20,
            "bytes of a block; an append that doesn't fit begins the next one")
        fileBytes = options.integer("file-bytes", 16...1 << 38, default: 1 << 30, "most bytes of a file")
        capacityBytes = options.integer(
            "capacity-bytes", 1_024...1 << 40, default: 1 << 30, "most bytes of blocks on a data node, all in memory")
        leaseNanoseconds = options.timeout(
            "lease-ms", 10...3_600_000, default: 10_000, "idle time after which a writer gives up its lease")
        deadNanoseconds = options.timeout(
            "dead-ms", 50...600_000, default: 2_000,
            "silence after which a data node counts as dead; heartbeats come ten times as often")
        rot = options.integer(
            "rot", 0...1_000_000, default: 0,
            "the last node flips a bit in one of this many appends that it stores; 0 for none")
        let replica = ReplicaOptions(&options)
        let election = options.timeout(
            "election-ms", 10...60_000, default: 300, "shortest election timeout of the name nodes in milliseconds")
        raft = RaftOptions(replica: replica, electionTimeout: election)
        fault = options.plantedFault()
    }

    /// The fewest replicas with which an append is answered.
    var fewestReplicas: Int { replicas / 2 + 1 }

    var heartbeatNanoseconds: UInt64 { deadNanoseconds / 10 }

    /// How long a data node waits for another before it turns to a third.
    var patienceNanoseconds: UInt64 { deadNanoseconds / 2 }

    /// How long a data node tries to serve a command.
    var deadlineNanoseconds: UInt64 { 2 * deadNanoseconds }
}

/// Planted faults that each disable one rule, to test the checkers.
enum FileSystemFault: String, PlantedFault {
    case ackBeforeSync = "ack-before-sync: a data node acknowledges an append once it is durable"
    case noLeaseCheck = "no-lease-check: only the holder of the lease can sync a file"
    case acceptOldStamp = "accept-old-stamp: a replica refuses appends under an older generation stamp"
    case serveOldStamp = "serve-old-stamp: a replica with an older generation stamp isn't read"
    case skipChecksum = "skip-checksum: bytes are checked before they are served"
    case noRepair = "no-repair: a block that lacks replicas is copied"
    case followerReads = "follower-reads: only a leader that a quorum has confirmed answers from the names"
}
