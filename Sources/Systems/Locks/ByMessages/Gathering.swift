import ProtocolKit

/// A start-up handshake that keeps a node out of the algorithm once it has lost its state.
///
/// The algorithms keep nothing on disk, and the papers don't cover crashes. After a crash a node has forgotten which
/// nodes have its permission, and whether it had the token. If it took part as a new node, two nodes could be in the
/// critical section at once.
///
/// So nodes first exchange incarnation numbers. Once a node has completed the handshake with all peers, it accepts only
/// those incarnations. A node that restarts later must wait until all nodes have restarted. A crash may therefore stop
/// the service, but never violates mutual exclusion.
struct Gathering: Sendable {
    private let site: Int
    let start: UInt64
    /// The accepted incarnation of each peer; 0 for none yet.
    private var starts: [UInt64]
    /// The nodes that have accepted this node's incarnation.
    private var agreed: NodeSet

    /// The state of node `site` of `sites`, in incarnation `start`.
    init(site: Int, sites: Int, start: UInt64) {
        self.site = site
        self.start = start
        starts = Array(repeating: 0, count: sites)
        agreed = NodeSet(site)
    }

    /// Whether the handshake with every peer is complete.
    var isComplete: Bool { agreed.count == starts.count }

    /// Records a peer's incarnation, and which incarnation of this node the peer has accepted.
    ///
    /// - Returns: whether the peer's incarnation is new, so that the peer needs a reply.
    mutating func join(_ peer: Int, start other: UInt64, knows own: UInt64) -> Bool {
        guard !isComplete, other >= starts[peer] else { return false }
        let isNew = other > starts[peer]
        starts[peer] = other
        if own == start { agreed.insert(peer) } else if isNew { agreed.remove(peer) }
        return isNew
    }

    /// The accepted incarnation of a peer.
    func knownStart(of peer: Int) -> UInt64 { starts[peer] }
}
