import ProtocolKit

/// The authority's view of the change that is under way.
struct Move: Sendable {
    /// When the change began; nil if that was before the authority's start.
    var began: UInt64?
    /// The bytes that each old member held when it entered the epoch; nil until it has.
    var fenced: [UInt64?]
    /// The report of each new member that has copied what it gains.
    var copied: [CopyReport?]
    var isCopying = false
    /// How often each node has been asked for its epoch since its last message.
    var unanswered: [Int]

    init(nodes: Int, began: UInt64?) {
        self.began = began
        fenced = Array(repeating: nil, count: nodes)
        copied = Array(repeating: nil, count: nodes)
        unanswered = Array(repeating: 0, count: nodes)
    }
}

extension SystemEvent {
    static let staleEpochRefused = SystemEvent("staleEpochRefused")
    static let changeAccepted = SystemEvent("changeAccepted")
    static let changeRefused = SystemEvent("changeRefused")
    static let movedBytes = SystemEvent("movedBytes")
    static let dueBytes = SystemEvent("dueBytes")
    static let listedBytes = SystemEvent("listedBytes")
    /// The bytes that an ideal placement moves: one member's even share of all copies.
    static let leastBytes = SystemEvent("leastBytes")
    static let movesTimed = SystemEvent("movesTimed")
    static let moveMicroseconds = SystemEvent("moveMicroseconds")
    /// The time that the transfer rate implies for the member that gains most.
    static let impliedMicroseconds = SystemEvent("impliedMicroseconds")
}

extension ShardNode {
    /// A node is silent after this many questions without an answer. A wrong suspicion only merges changes.
    private static let mostUnanswered = 10

    /// Accepts a change, which waits for the changes before it.
    mutating func accept(_ order: OperatorOrder, _ token: RequestToken, _ now: UInt64, _ effects: inout Effects<Self>) {
        if let objection = objection(to: order) {
            effects.count(own: .changeRefused)
            // The objection may rest on a change that isn't durable yet.
            return effects.reply(.refused(.rejected(objection)), to: token, after: effects.lastTicket)
        }
        effects.count(own: .changeAccepted)
        let change = MemberChange(node: order.node, kind: order == .join(order.node) ? .join : .leave)
        let ticket = enqueue(change, &effects)
        effects.reply(.done, to: token, after: ticket)
        beginNextChange(now, &effects)
    }

    @discardableResult
    mutating func enqueue(_ change: MemberChange, _ effects: inout Effects<Self>) -> Ticket {
        state.accepted.append(change)
        return disk.append(ShardState.Record.accepted.rawValue, change.encoded(), effects: &effects)
    }

    private func objection(to order: OperatorOrder) -> String? {
        guard id == Self.authority else { return "send orders to node \(Self.authority), the authority" }
        guard state.accepted.count < MemberChange.limit else { return "a cluster takes \(MemberChange.limit) changes" }
        var roster = placements.roster
        for order in state.accepted.dropFirst(state.layout.changes.count).compactMap(\.order) { roster.note(order) }
        return roster.objection(to: order)
    }

    /// Whether the accepted changes that wait can follow those of the stored layout.
    func mayFollow(_ stored: Placements) -> Bool {
        guard id == Self.authority else { return true }
        return state.accepted.starts(with: state.layout.changes)
            && stored.advanced(to: Layout(changes: state.accepted)) != nil
    }

    mutating func resumeChanges(_ now: UInt64, _ effects: inout Effects<Self>) {
        if state.layout.isMoving { move = Move(nodes: peers.count, began: nil) }
        if !beginNextChange(now, &effects) { urge(now, &effects) }
    }

    @discardableResult
    private mutating func beginNextChange(_ now: UInt64, _ effects: inout Effects<Self>) -> Bool {
        let count = state.layout.changes.count
        guard move == nil, count < state.accepted.count else { return false }
        enter(Layout(changes: Array(state.accepted[...count]), moving: 1), now, &effects)
        move = Move(nodes: peers.count, began: now)
        urge(now, &effects)
        return true
    }

    /// The members whose copies the change under way still needs.
    var awaitedMembers: [NodeID] {
        move.map { move in placements.roster.members.filter { move.copied[$0.place] == nil } } ?? []
    }

    /// Begins one move for the changes under way and those that wait, up to the one at `place`.
    ///
    /// That is safe at any time: the old replicas stay the same, and every operation has needed a majority of them.
    mutating func mergeChanges(through place: Int, _ now: UInt64, _ effects: inout Effects<Self>) {
        let settled = state.layout.changes.count - state.layout.moving
        enter(Layout(changes: Array(state.accepted[...place]), moving: place + 1 - settled), now, &effects)
        move = Move(nodes: peers.count, began: nil)
    }

    /// Stops waiting for a silent member that a waiting change removes.
    private mutating func passSilentMembers(_ now: UInt64, _ effects: inout Effects<Self>) {
        let (begun, awaited) = (state.layout.changes.count, awaitedMembers)
        var asked: [NodeID] = []
        for (place, change) in state.accepted.enumerated().dropFirst(begun)
        where change.kind == .leave && awaited.contains(change.node) && !asked.contains(change.node) {
            guard move?.unanswered[change.node.place] ?? 0 < Self.mostUnanswered else {
                return mergeChanges(through: place, now, &effects)
            }
            asked.append(change.node)
            move?.unanswered[change.node.place] += 1
            // A node that is behind gets the layout anyway.
            if peers[change.node.place].entered == epoch { sendLayout(to: change.node, &effects) }
        }
    }

    /// Repeats what the nodes haven't confirmed.
    mutating func urge(_ now: UInt64, _ effects: inout Effects<Self>) {
        if state.accepted.count > state.layout.changes.count { passSilentMembers(now, &effects) }
        let behind = peers.indices.dropFirst().filter { peers[$0].entered < epoch }
        for peer in behind { sendLayout(to: NodeID(UInt32(peer)), &effects) }
        if move?.isCopying == true { orderCopying(&effects) }
        if move != nil || !behind.isEmpty { setRetry(now, &effects) }
    }

    mutating func noteFenced(_ peer: NodeID, storedBytes: UInt64, _ effects: inout Effects<Self>) {
        let old = placements.sources
        if old.contains(peer) { move?.fenced[peer.place] = storedBytes }
        guard let move else { return }
        if move.isCopying { return orderCopying(only: peer, &effects) }
        guard old.count(where: { move.fenced[$0.place] == nil }) <= placements.sparedSources else { return }
        self.move?.isCopying = true
        orderCopying(&effects)
    }

    private mutating func orderCopying(only peer: NodeID? = nil, _ effects: inout Effects<Self>) {
        for member in placements.roster.members
        where move?.copied[member.place] == nil && peers[member.place].entered == epoch && (peer ?? member) == member {
            send(.copy, to: member, &effects)
        }
    }

    mutating func noteCopied(by peer: NodeID, _ report: CopyReport, _ now: UInt64, _ effects: inout Effects<Self>) {
        move?.copied[peer.place] = report
        guard let move, move.isCopying, placements.roster.members.allSatisfy({ move.copied[$0.place] != nil }) else {
            return
        }
        count(move, now, &effects)
        self.move = nil
        enter(Layout(changes: state.layout.changes), now, &effects)
        if !beginNextChange(now, &effects) { urge(now, &effects) }
    }

    private func count(_ move: Move, _ now: UInt64, _ effects: inout Effects<Self>) {
        func add(_ event: SystemEvent, _ amount: Double) { effects.count(own: event, times: UInt64(min(amount, 1e18))) }
        let (reports, stored) = (move.copied.compactMap(\.self), move.fenced.compactMap(\.self))
        let (before, after) = (placements.current.members.count, placements.roster.members.count)
        let orders = state.layout.changes.suffix(state.layout.moving).compactMap(\.order)
        for _ in orders { effects.count(.membershipChanged) }
        // The figures compare one join or leave with its ideal, which repairs and merged changes don't have.
        guard orders.count == 1, state.layout.moving == 1 else { return }
        add(.movedBytes, reports.reduce(0) { $0 + Double($1.moved) })
        add(.dueBytes, reports.reduce(0) { $0 + Double($1.due) })
        add(.listedBytes, reports.reduce(0) { $0 + Double($1.listed) })
        // An old member that hasn't answered is taken to hold as much as the others.
        let all = stored.reduce(0) { $0 + Double($1) } * Double(before) / Double(max(1, stored.count))
        add(.leastBytes, all / Double(max(before, after)))
        guard let began = move.began else { return }
        add(.movesTimed, 1)
        add(.moveMicroseconds, Double(now - began) / 1e3)
        add(.impliedMicroseconds, Double(reports.map(\.due).max() ?? 0) * 1e6 / Double(options.bytesPerSecond))
    }
}
