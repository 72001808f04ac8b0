import ProtocolKit

/// A member's search for another one that stays. Its routing table can't tell, since members leave without a word.
struct Departure: Sendable {
    /// The nodes that are asked first. Each later round asks three times as many more as were silent.
    static let firstRound = 8

    /// The nodes that were asked, and those of them that have neither answered nor timed out.
    var asked = 0
    var awaited = 0
    var isAllowed = false
}

// An operator's orders, which a node carries out one after the other.
//
// The last member must not leave. So a member leaves only after another has said that it stays, and doesn't say so itself
// meanwhile. Then each member that leaves does so while a later one remains, even if all are told at once.

extension TableNode {
    /// Carries out the first order, or asks the next nodes for it.
    ///
    /// - Returns: false if there is nothing to do until an answer or a timeout comes.
    mutating func advanceOrders(_ effects: inout Effects<Self>) -> Bool {
        guard let (order, token) = orders.first else { return false }
        var reason = objection(to: order)
        if reason == nil, isActive, departure?.isAllowed != true {
            guard departure?.awaited ?? 0 == 0 else { return false }
            if askWhoStays() { return true }
            reason = "node \(id) may be the last member: no other one has answered that it stays"
        }
        orders.removeFirst()
        departure = nil
        if reason == nil {
            effects.count(.membershipChanged)
            if isActive { leave(&effects) } else { join(&effects) }
        }
        effects.reply(reason.map { .refused(.rejected($0)) } ?? .done, to: token)
        return true
    }

    private func objection(to order: OperatorOrder) -> String? {
        guard order.changesMembers else { return "a hash table takes only JOIN and LEAVE" }
        guard order.node == id else { return "this is node \(id); send the order to its node" }
        guard isActive != (order == .leave(id)) else { return nil }
        return isActive ? "node \(id) is a member already" : "node \(id) isn't a member"
    }

    /// Asks the next round of nodes; false if all have been asked.
    private mutating func askWhoStays() -> Bool {
        let asked = departure?.asked ?? 0
        let count = min(max(Departure.firstRound, 3 * asked), board.nodes - 1 - asked)
        for distance in asked..<asked + count {
            let node = NodeID(UInt32((id.place + 1 + distance) % board.nodes))
            board.ask(Contact(id: Contact.anyIdentifier, node: node), .stay, .departure, isMaintenance: false)
        }
        departure = Departure(asked: asked + count, awaited: count)
        return count > 0
    }

    /// Notes a node's answer to the question whether it stays, or its timeout.
    mutating func noteDeparture(isAllowed: Bool) {
        departure?.awaited -= 1
        if isAllowed { departure?.isAllowed = true }
    }
}
