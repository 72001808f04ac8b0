// `pause holder` and `kill holder` wait until a client is about to renew or end its hold of a lock, and strike that
// client. `resume holder` and `restart holder` end that.
extension TimedFault {
    /// The verb of such a fault; nil for other faults.
    static func verb(onHolderIn text: String) -> Substring? {
        let words = text.split(separator: " ")
        return words.dropFirst() == ["holder"] && ["pause", "resume", "kill", "restart"].contains(words[0])
            ? words[0] : nil
    }

    package var namesHolder: Bool { Self.verb(onHolderIn: text) != nil }
    package var awaitsHolder: Bool { namesHolder && form?.isEnding == false }

    /// Whether it pauses or kills a client, which may be a holder.
    package var stopsClient: Bool {
        guard case .client(_, let fault)? = form else { return false }
        return fault == .pause || fault == .kill
    }

    /// The fault's text with a client in place of `holder`.
    package func text(holder client: Int) -> String { Self.verb(onHolderIn: text).map { "\($0) c\(client)" } ?? text }
}

extension PlannedTrial {
    /// Whether one of its faults pauses or kills a client.
    package var strikesClients: Bool {
        faults.contains { if case .client? = $0.form { true } else { false } }
    }

    package var pausesClient: Bool {
        faults.contains { if case .client(_, .pause)? = $0.form { true } else { false } }
    }
}
