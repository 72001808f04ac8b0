import ProtocolKit

/// A fault and its time: `2s partition leader,c0,c1|rest`.
///
/// `leader` is the node that leads when the window begins, or node 0 without a leader. `restart` without a node starts
/// the one that was killed last.
package struct TimedFault: Sendable, Hashable, Codable {
    /// The time of injection, relative to the window's start.
    package var afterNanoseconds: UInt64
    /// The fault in the syntax of ``Fault``; `leader` may be used in place of a node.
    package var text: String

    /// Reads a time and a fault.
    ///
    /// - Throws: `FaultTextError`, which lists the valid forms.
    package init(parsing text: String) throws(FaultTextError) {
        let parts = text.split(separator: " ", maxSplits: 1)
        guard parts.count == 2, let time = Quantity.duration(String(parts[0])) else {
            // If the fault itself is invalid, report that instead of the missing time.
            _ = try Fault(parsing: Self.resolve(text, leader: NodeID(0)))
            throw FaultTextError(missingTimeIn: text)
        }
        afterNanoseconds = time
        self.text = String(parts[1])
        _ = try fault(leader: NodeID(0))
    }

    private static func resolve(_ text: String, leader: NodeID) -> String {
        var resolved = ""
        var word = ""
        for character in text + " " {
            if character.isLetter || character == "-" {
                word.append(character)
                continue
            }
            resolved += word == "leader" ? "\(leader)" : word
            word = ""
            resolved.append(character)
        }
        return String(resolved.dropLast())
    }

    /// Returns the fault with `leader` resolved. A bare `restart` restarts the leader.
    package func fault(leader: NodeID) throws(FaultTextError) -> Fault {
        var sequence = FaultSequence(down: [leader])
        return try fault(leader: leader, in: &sequence)
    }

    /// Parses the fault as the next in a schedule, resolving `leader` and the target of a bare `restart`.
    package func fault(leader: NodeID, in sequence: inout FaultSequence) throws(FaultTextError) -> Fault {
        try sequence.read(Self.resolve(text, leader: leader))
    }

    /// The clients on the named side of a partition; nil for other faults.
    package var separatedClients: [Int]? {
        guard case .partition(_, let clients)? = try? fault(leader: NodeID(0)) else { return nil }
        return clients
    }
}

extension TimedFault: CustomStringConvertible {
    /// The text form, which ``init(parsing:)`` accepts: `2s partition leader|rest`.
    package var description: String { "\(DurationText.write(afterNanoseconds)) \(text)" }
}
