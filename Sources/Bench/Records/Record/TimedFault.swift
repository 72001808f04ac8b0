import ProtocolKit

/// A fault and its time: `2s partition leader,c0,c1|rest`.
///
/// A role can stand in place of a node, and `restart` without a node starts the one that was killed last;
/// `FaultResolver` chooses these nodes when the fault is due.
public struct TimedFault: Sendable, Hashable, Codable {
    /// The time of injection, relative to the window's start.
    public var afterNanoseconds: UInt64
    /// The fault in the syntax of ``Fault``; a role may be used in place of a node.
    public var text: String {
        get { parsedText.text }
        set { parsedText = Parsed(newValue) }
    }
    var parsedText: Parsed<Fault>

    /// The repeated fault that this one stands for or stems from, such as `every 5s kill leader for 1s`.
    package var origin: String?
    /// Nil for a fault at a fixed time. With a cue, ``afterNanoseconds`` is the earliest time.
    package var cue: FaultCue?

    /// The fault as a value, with node 0 in place of every role; nil for a command.
    package var form: Fault? { parsedText.value }

    private enum CodingKeys: String, CodingKey {
        case parsedText = "text"
        case afterNanoseconds, origin, cue
    }

    /// Reads a time and a fault.
    ///
    /// - Throws: `FaultTextError`, which lists the valid forms.
    public init(parsing typed: String) throws(FaultTextError) {
        let text = Self.joiningUnits(in: typed)
        if text.hasPrefix("every ") {
            self = try Repetition(parsing: text).template
            return
        }
        if let (cue, fault) = try FaultCue.split(text) {
            self = try TimedFault(parsing: "0s \(fault)")
            self.cue = cue
            return
        }
        try Self.refuseSecondFault(in: text)
        let parts = text.dropFirst(text.hasPrefix("@") ? 1 : 0).split(separator: " ", maxSplits: 1)
        guard parts.count == 2, let time = Quantity.duration(String(parts[0])) else {
            var words = text.split(separator: " ")
            if let at = words.dropLast().firstIndex(where: { $0 == "at" || $0 == "after" }),
                Quantity.duration(String(words[at + 1])) != nil
            {
                let time = words.remove(at: at + 1)
                words.remove(at: at)
                throw FaultTextError(text, "its time comes first, as in '\(time) \(words.joined(separator: " "))'")
            }
            if parts.count == 2, parts[0].first?.isNumber == true {
                let digits = parts[0].prefix { $0.isNumber || $0 == "." }
                let time = Quantity.duration(String(parts[0].dropLast())) == nil ? digits + "s" : parts[0].dropLast()
                let lacksUnit = words.dropLast().last == "for" && text.last?.isNumber == true
                let mended = "\(time) \(parts[1])\(lacksUnit ? "s" : "")"
                throw FaultTextError(text, "'\(parts[0])' isn't a time; write it as '\(mended)'")
            }
            // If the fault itself is invalid, report that instead of the missing time.
            if Self.command(in: text) == nil { _ = try FaultPhrase(text) }
            throw FaultTextError(missingTimeIn: text)
        }
        afterNanoseconds = time
        parsedText = Parsed(String(parts[1]))
        if command == nil { _ = try fault(leader: NodeID(0)) }
    }

    /// A time after a comma begins another fault.
    private static func refuseSecondFault(in text: String) throws(FaultTextError) {
        guard !text.contains("run:") else { return }
        let later = text.split(separator: ",").dropFirst().map { $0.split(separator: " ") }
        guard later.contains(where: { $0.count > 1 && $0[0].last == "s" && Quantity.duration(String($0[0])) != nil })
        else { return }
        throw FaultTextError(text, "give each fault its own --fault")
    }

    /// Turns `2 s` and `2 seconds` into `2s`, except in a command.
    private static func joiningUnits(in text: String) -> String {
        let units = ["ms": "ms", "s": "s", "sec": "s", "second": "s", "seconds": "s"]
        var words: [Substring] = []
        var isCommand = false
        for word in text.split(separator: " ", omittingEmptySubsequences: false) {
            isCommand = isCommand || command(in: word) != nil
            if !isCommand, let unit = units[String(word)], words.last?.last?.isNumber == true {
                words[words.count - 1] += unit
            } else {
                words.append(word)
            }
        }
        return words.joined(separator: " ")
    }

    /// Returns the fault's form, with `leader` in place of every role and of the node that a bare `restart` starts.
    public func fault(leader: NodeID) throws(FaultTextError) -> Fault {
        if text.split(separator: " ") == ["restart"] { return .restart(leader) }
        return try Fault(parsing: try FaultPhrase(text(holder: 0)).firstText) { _ in leader }
    }

    /// The clients on the named side of a partition; nil for other faults.
    package var separatedClients: [Int]? {
        guard case .partition(_, let clients)? = form else { return nil }
        return clients
    }
}

extension TimedFault: CustomStringConvertible {
    /// The text form, which ``init(parsing:)`` accepts: `2s partition leader|rest`.
    /// The fault as `--fault` takes it.
    public var description: String {
        origin ?? cue?.text(of: text) ?? "\(DurationText.write(afterNanoseconds)) \(text)"
    }
}
