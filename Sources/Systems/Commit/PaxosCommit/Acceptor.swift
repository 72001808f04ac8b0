import ByteCoding
import ProtocolKit

/// An acceptor of Paxos Commit (Gray & Lamport 2006, section 4).
///
/// The paper has an instance of Paxos for each participant's vote, and lets an acceptor answer for all instances of a
/// transaction together. So this acceptor keeps them together. In ballot 0 it accepts when all participants' votes have
/// arrived. In later ballots a leader proposes one outcome for all. Each transaction needs one record and one message.
struct Acceptor: Sendable {
    /// A transaction's state at the acceptor.
    struct Entry: Sendable {
        var participants: NodeSet
        /// The participants whose votes have arrived.
        var votes = NodeSet()
        /// The acceptor takes part in no lower ballot.
        var promised = UInt32(0)
        var accepted: Acceptance?
        /// The last record's ticket.
        var ticket = Ticket.none
    }

    /// Entries by slot. Free slots are nil and are reused.
    private var entries: [(id: TransactionID, entry: Entry)?] = []
    private var places: [UInt64: Int] = [:]
    private var free: [Int] = []

    private(set) subscript(id: UInt64) -> Entry? {
        get { places[id].flatMap { entries[$0]?.entry } }
        set {
            if let newValue {
                let place = places[id] ?? free.popLast() ?? entries.count
                if place == entries.count { entries.append(nil) }
                entries[place] = (id: TransactionID(id), entry: newValue)
                places[id] = place
            } else if let place = places.removeValue(forKey: id) {
                entries[place] = nil
                free.append(place)
            }
        }
    }

    /// The transactions of a coordinator.
    func transactions(of coordinator: Int) -> [UInt64] {
        entries.compactMap { $0?.id }.filter { $0.coordinator == coordinator }.map(\.rawValue).sorted()
    }

    /// Records a participant's yes vote.
    ///
    /// - Returns: the ticket of the record with all votes, once it is written.
    mutating func take<Node: ProtocolNode>(
        _ id: UInt64, vote participant: Int, of participants: NodeSet, _ log: inout LogWriter,
        _ effects: inout Effects<Node>
    ) -> Ticket? {
        var entry = self[id] ?? Entry(participants: participants)
        if entry.accepted == nil {
            entry.votes.insert(participant)
            if entry.promised == 0, entry.participants.isSubset(of: entry.votes) {
                entry.accepted = Acceptance(ballot: 0, commits: true)
                write(id, &entry, &log, &effects)
            }
            self[id] = entry
        }
        return entry.accepted?.ballot == 0 ? entry.ticket : nil
    }

    /// Phase 1b: promises to take part in no lower ballot, unless a higher one has been promised.
    mutating func promise<Node: ProtocolNode>(
        _ id: UInt64, _ ballot: UInt32, _ participants: NodeSet, _ log: inout LogWriter, _ effects: inout Effects<Node>
    ) -> (former: Acceptance?, ticket: Ticket)? {
        var entry = self[id] ?? Entry(participants: participants)
        guard ballot >= entry.promised else { return nil }
        if ballot > entry.promised {
            entry.promised = ballot
            write(id, &entry, &log, &effects)
            self[id] = entry
        }
        return (entry.accepted, entry.ticket)
    }

    /// Phase 2b: accepts a leader's outcome, unless a higher ballot has been promised.
    mutating func accept<Node: ProtocolNode>(
        _ id: UInt64, _ value: Acceptance, _ participants: NodeSet, _ log: inout LogWriter,
        _ effects: inout Effects<Node>
    ) -> Ticket? {
        var entry = self[id] ?? Entry(participants: participants)
        guard value.ballot >= entry.promised else { return nil }
        if entry.accepted != value {
            (entry.promised, entry.accepted) = (value.ballot, value)
            write(id, &entry, &log, &effects)
            self[id] = entry
        }
        return entry.ticket
    }

    /// Forgets a transaction whose outcome all participants know.
    mutating func forget(_ id: UInt64) { self[id] = nil }

    /// Forgets a coordinator's transactions below `bound` in the same incarnation. Those of earlier incarnations stay,
    /// because the coordinator may not know them all.
    mutating func forget(below bound: TransactionID) {
        for place in entries.indices {
            guard let id = entries[place]?.id, id < bound, id.coordinator == bound.coordinator,
                id.incarnation == bound.incarnation
            else { continue }
            self[id.rawValue] = nil
        }
    }

    // MARK: - The log

    private func write<Node: ProtocolNode>(
        _ id: UInt64, _ entry: inout Entry, _ log: inout LogWriter, _ effects: inout Effects<Node>
    ) {
        entry.ticket = log.append(.accept, TransactionID(id), payload: entry.encoded(), &effects)
    }

    /// Replays a log record.
    mutating func redo(_ id: UInt64, _ entry: Entry) { self[id] = entry }

    /// Appends all promises and accepted outcomes.
    func write(into writer: inout ByteWriter) {
        let kept = entries.compactMap { $0 }.filter { $0.entry.promised > 0 || $0.entry.accepted != nil }
        writer.write(UInt32(kept.count))
        for (id, entry) in kept { writer.write(id, entry) }
    }

    mutating func restore(from reader: inout ByteReader) throws(WireError) {
        for _ in 0..<(try reader.readCount(limit: 1 << 24, of: "number of accepted transactions")) {
            redo(try reader.read(), try reader.read())
        }
    }
}

extension Acceptor.Entry: WireCodable {
    func encode(into writer: inout ByteWriter) {
        writer.write(participants.bits, promised, accepted)
    }

    init(from reader: inout ByteReader) throws(WireError) {
        participants = try reader.readNodes()
        promised = try reader.readBallot()
        accepted = try reader.readOptional()
    }
}
