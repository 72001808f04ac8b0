import ByteCoding
import ProtocolKit

/// The states that a node is fetching and lending. The receiver asks for one piece at a time.
///
/// Any replica can lend its state, since all that it has applied is committed.
struct Transfers: Sendable {
    struct Fetch: Sendable {
        let group: GroupID
        let source: NodeID
        let number: UInt64
        var movedAt: UInt64
        var mark: SnapshotMark?
        var pieces: [Bytes] = []
        var state: GroupState?
    }

    struct Loan: Sendable {
        let borrower: NodeID
        let number: UInt64
        let mark: SnapshotMark
        var rest: StatePieces
        var askedAt: UInt64
        /// The number of pieces so far, and the last one, which may be asked for again.
        var count: UInt32 = 0
        var last = Bytes()
    }

    static let mostFetches = 4
    static let mostLoans = 2 * mostFetches * Partition.mostMembers

    var fetches: [Fetch] = []
    var loans: [Loan] = []
    /// The groups that the node lacks or is behind in. They wait for the next tick, because a follower often hears of a
    /// new group just before it applies the split.
    var wanted: [(group: GroupID, source: NodeID, applied: LogIndex?)] = []
    var queued = Fifo<(group: GroupID, source: NodeID, applied: LogIndex?)>()
    var known: Set<GroupID> = []
}

extension DatabaseNode {
    mutating func want(_ group: GroupID, from source: NodeID) {
        guard !store.catalogue.isObsolete(group), transfers.known.count < 2 * PartitionMap.mostPartitions,
            transfers.known.insert(group).inserted
        else { return }
        transfers.wanted.append((group, source, applied(in: group)))
    }

    private func applied(in group: GroupID) -> LogIndex? { store.place(of: group).map { store.groups[$0].applied } }

    /// Repeats requests, and gives up transfers that have stood still for an election timeout.
    mutating func tendTransfers(_ effects: inout NodeEffects) {
        let (now, options) = (host.now, host.options)
        transfers.loans.removeAll { now >= $0.askedAt + options.electionTimeout }
        for place in transfers.fetches.indices.reversed() {
            if now >= transfers.fetches[place].movedAt + options.electionTimeout {
                transfers.known.remove(transfers.fetches.remove(at: place).group)
            } else if now >= transfers.fetches[place].movedAt + options.tick {
                ask(place, &effects)
            }
        }
        for wish in transfers.wanted { transfers.queued.append(wish) }
        transfers.wanted = []
        beginFetches(&effects)
    }

    private mutating func beginFetches(_ effects: inout NodeEffects) {
        while transfers.fetches.count < Transfers.mostFetches, let wish = transfers.queued.popFirst() {
            guard applied(in: wish.group) == wish.applied, host.isAlive(wish.source) else {
                transfers.known.remove(wish.group)
                continue
            }
            transfers.fetches.append(
                Transfers.Fetch(
                    group: wish.group, source: wish.source, number: host.random.next(), movedAt: host.now))
            ask(transfers.fetches.count - 1, &effects)
        }
    }

    private mutating func ask(_ place: Int, _ effects: inout NodeEffects) {
        let body = GroupMessage.Body.fetch(
            transfer: transfers.fetches[place].number, number: UInt32(transfers.fetches[place].pieces.count))
        host.send(
            GroupMessage(group: transfers.fetches[place].group, term: .zero, body: body),
            to: transfers.fetches[place].source, &effects)
    }

    mutating func lend(
        _ group: GroupID, transfer: UInt64, number: UInt32, to peer: NodeID, _ effects: inout NodeEffects
    ) {
        var found = transfers.loans.firstIndex { $0.borrower == peer && $0.number == transfer }
        if found == nil, number == 0, transfers.loans.count < Transfers.mostLoans, let (state, mark) = lendable(group) {
            found = transfers.loans.count
            transfers.loans.append(
                Transfers.Loan(borrower: peer, number: transfer, mark: mark, rest: StatePieces(state), askedAt: 0))
        }
        guard let found else { return }
        var loan = transfers.loans.remove(at: found)
        if number == loan.count {
            (loan.last, loan.count) = (loan.rest.next(bytes: host.options.pieceBytes), number + 1)
        }
        if number == loan.count - 1 {
            loan.askedAt = host.now
            let body = GroupMessage.Body.piece(
                transfer: transfer, number: number, loan.mark, loan.last, isLast: loan.rest.isDone)
            host.send(
                GroupMessage(group: group, term: .zero, body: body), to: peer, bytes: loan.last.count, &effects)
        }
        if !loan.rest.isDone { transfers.loans.append(loan) }
    }

    /// The state of a replica, or the first state of a group that a replica has handed keys to.
    private func lendable(_ group: GroupID) -> (GroupState, SnapshotMark)? {
        if let place = store.place(of: group) { return (store.groups[place].state, store.groups[place].appliedMark) }
        let place = store.groups.indices.first { store.groups[$0].state.child?.partition.id == group }
        return place.flatMap { store.groups[$0].state.childState }.map { ($0, Group.firstMark) }
    }

    mutating func take(_ part: GroupMessage, from peer: NodeID, _ effects: inout NodeEffects) {
        guard case .piece(let transfer, let number, let mark, let data, let isLast) = part.body,
            let place = transfers.fetches.firstIndex(where: { $0.source == peer && $0.number == transfer }),
            number == transfers.fetches[place].pieces.count, transfers.fetches[place].mark ?? mark == mark
        else { return }
        let isSound = (try? GroupState.restore(&transfers.fetches[place].state, piece: data)) != nil
        transfers.fetches[place].pieces.append(data)
        (transfers.fetches[place].mark, transfers.fetches[place].movedAt) = (mark, host.now)
        guard isLast || !isSound else { return ask(place, &effects) }
        let fetch = transfers.fetches.remove(at: place)
        transfers.known.remove(fetch.group)
        if let state = fetch.state, state.partition.id == fetch.group {
            install(state, at: mark, pieces: fetch.pieces, &effects)
        }
        beginFetches(&effects)
    }

    private mutating func install(
        _ state: GroupState, at mark: SnapshotMark, pieces: [Bytes], _ effects: inout NodeEffects
    ) {
        let id = state.partition.id
        guard !store.catalogue.isObsolete(id), state.partition.members.contains(host.id),
            mark.index > applied(in: id) ?? .zero
        else { return }
        if let place = store.place(of: id) {
            guard store.groups[place].role != .leader else { return }
            store.groups[place].abandonProposals(&effects)
        }
        for (place, piece) in pieces.enumerated() { host.log(place == 0 ? .firstPiece : .piece, piece, &effects) }
        let ticket = host.log(.installed, GroupMark(id, mark).encoded(), &effects)
        store.install(state, at: mark)
        for case let name? in [id, state.child?.partition.id] {
            if let place = store.place(of: name) { store.groups[place].ticket = ticket }
        }
        effects.count(.snapshotInstalled)
    }
}
