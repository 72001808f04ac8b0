import ProtocolKit
import Workload

/// A member's questions that wait for answers, and the buffers through which its overlay acts.
public struct Switchboard: Sendable {
    /// Why a question was asked.
    public enum Purpose: Sendable {
        /// To find any member.
        case bootstrap
        /// To find a member that stays when this one leaves.
        case departure
        /// To read or write a replica for the task with this number.
        case task(UInt32)
        /// A step of the lookup with this number.
        case lookup(UInt32)
        /// Chord's questions to its successor, to a better successor, and to a predecessor that this contact may replace.
        case stabilise, adopt, rectify(Contact)
        /// Kademlia's question to a contact that has been silent, or to any node.
        case revive
    }

    /// Why an identifier is looked up.
    public enum Goal: Sendable, Equatable {
        /// For a client's request, or to republish a key.
        case task(UInt32, isMaintenance: Bool)
        /// To join.
        case join
        /// To renew the finger or bucket of this level.
        case refresh(level: Int)

        var isMaintenance: Bool { if case .task(_, let isMaintenance) = self { isMaintenance } else { true } }
    }

    /// Something that an overlay tells its node.
    enum Report: Sendable {
        /// The task's lookup has ended with the key's replicas; there are none if it failed.
        case found(task: UInt32, [Contact], hops: Int)
        /// A member has appeared that should hold some of this one's keys.
        case neighbour(Contact)
        /// The member has failed to join, or has lost all its successors.
        case stranded
    }

    struct Call: Sendable {
        var contact: Contact
        var purpose: Purpose
    }

    let me: Contact
    /// The copies of a key.
    let copies: Int
    /// The number of nodes, whose addresses every member knows as ways in.
    let nodes: Int
    private let timeout: UInt64
    var now = UInt64(0)
    var random: SeededGenerator
    var outbox: [(message: TableMessage, node: NodeID)] = []
    var reports = Fifo<Report>()
    private var calls: [UInt32: Call] = [:]
    /// The calls in the order of their deadlines, answered ones among them.
    private var deadlines = Fifo<(number: UInt32, time: UInt64)>()
    private var lastNumber = UInt32(0)

    init(me: Contact, nodes: Int, copies: Int, timeout: UInt64, random: SeededGenerator) {
        self.me = me
        self.nodes = nodes
        self.copies = copies
        self.timeout = timeout
        self.random = random
    }

    /// A number for a call, a lookup or a task. It is never 0.
    mutating func nextNumber() -> UInt32 {
        lastNumber = lastNumber % .max + 1
        return lastNumber
    }

    /// Asks a member. The answer comes with the purpose, or else a timeout does.
    mutating func ask(_ contact: Contact, _ body: TableMessage.Body, _ purpose: Purpose, isMaintenance: Bool = true) {
        let number = nextNumber()
        calls[number] = Call(contact: contact, purpose: purpose)
        deadlines.append((number, now + timeout))
        tell(contact, body, call: number, isMaintenance: isMaintenance)
    }

    mutating func tell(_ contact: Contact, _ body: TableMessage.Body, call: UInt32 = 0, isMaintenance: Bool = true) {
        let message = TableMessage(
            sender: me.id, receiver: contact.id, call: call, isMaintenance: isMaintenance, body: body)
        outbox.append((message, contact.node))
    }

    /// Ends the call that a member has answered; nil for a late or repeated answer.
    mutating func end(_ number: UInt32, answeredBy contact: Contact) -> Purpose? {
        guard let asked = calls[number]?.contact, asked.node == contact.node,
            asked.id == contact.id || asked.id == Contact.anyIdentifier
        else { return nil }
        return calls.removeValue(forKey: number)?.purpose
    }

    /// The deadline of the oldest call that waits.
    mutating func nextDeadline() -> UInt64? {
        while let first = deadlines.first, calls[first.number] == nil { deadlines.removeFirst() }
        return deadlines.first?.time
    }

    /// Ends the oldest call if its time is up.
    mutating func endOverdue() -> Call? {
        guard let time = nextDeadline(), time <= now, let number = deadlines.popFirst()?.number else { return nil }
        return calls.removeValue(forKey: number)
    }
}
