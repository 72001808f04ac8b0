/// The bounds that no option changes.
enum FileLimits {
    static let pathBytes = 1_024
    static let nameBytes = 255
    /// The names in a path.
    static let depth = 32
    /// The files and directories of a cluster.
    static let names = 1 << 24
    /// The names in one answer to a listing.
    static let page = 256
    /// The bytes of one append or read.
    static let transferBytes = 4 << 20
    static let blockBytes = 16 << 20
    static let blocksOfFile = 16_384
    /// The replicas on one data node.
    static let replicas = 65_536
    /// The files that are open, and the reads that are under way, at one data node.
    static let writers = 4_096
    static let reads = 16_384
    /// The commands that wait for one open file.
    static let queuedCommands = 64
    /// The bytes of appends that wait at one data node.
    static let queuedBytes = 256 << 20
    /// The orders of each kind in one answer to a heartbeat.
    static let orders = 1_024
}
