import ByteCoding
import ProtocolKit
import Replication

/// The incarnation in which each replica last lost its disk: a crash vector (Michael, Ports,
/// Sharma & Szekeres, "Recovering Shared Objects Without Stable Storage", 2017, section 4). Mostly empty.
///
/// A wiped replica's earlier acknowledgements are void. Each replica that helps it recover reports this in all its
/// later acknowledgements. So for any quorum with a void acknowledgement, either the recovery copied the value, or the
/// coordinator learns in time that the acknowledgement is void.
public struct Replacements: Hashable, Sendable {
    struct Replacement: Hashable, Sendable {
        let place: UInt8
        var incarnation: UInt64
    }

    /// The entries, sorted by replica position.
    private(set) var list: ContiguousArray<Replacement> = []

    /// Creates an empty crash vector.
    public init() {}

    /// Whether no replica has been replaced.
    public var isEmpty: Bool { list.isEmpty }

    /// The last incarnation in which a replica came back without its disk; 0 for never.
    func incarnation(at place: Int) -> UInt64 {
        list.first { Int($0.place) == place }?.incarnation ?? 0
    }

    /// Records a replacement. False if it was known.
    mutating func note(_ incarnation: UInt64, at place: Int) -> Bool {
        guard incarnation > self.incarnation(at: place) else { return false }
        let position = list.firstIndex { Int($0.place) >= place } ?? list.count
        if position < list.count, Int(list[position].place) == place {
            list[position].incarnation = incarnation
        } else {
            list.insert(Replacement(place: UInt8(place), incarnation: incarnation), at: position)
        }
        return true
    }
}

extension Replacements: WireCodable {
    /// Appends a count, then places and incarnations.
    public func encode(into writer: inout ByteWriter) {
        writer.write(UInt8(list.count))
        for replacement in list {
            writer.write(replacement.place, replacement.incarnation)
        }
    }

    /// Reads what ``encode(into:)`` wrote.
    public init(from reader: inout ByteReader) throws(WireError) {
        for _ in 0..<(try reader.read(UInt8.self)) {
            let place = try reader.read(UInt8.self)
            guard Int(place) < RegisterLimits.nodes, place > list.last?.place ?? 0 || list.isEmpty else {
                throw .invalid(what: "order of replacements")
            }
            list.append(Replacement(place: place, incarnation: try reader.read()))
        }
    }
}

/// A replica's durable state, apart from its registers.
struct RegisterHardState: Hashable, Sendable {
    /// The replica lost its disk and hasn't recovered everything from the others.
    var isRecovering = false
    var replacements = Replacements()
}

extension RegisterHardState: WireCodable {
    func encode(into writer: inout ByteWriter) { writer.write(isRecovering, replacements) }

    init(from reader: inout ByteReader) throws(WireError) {
        isRecovering = try reader.readBool()
        replacements = try reader.read()
    }
}

// Recovery of a replica that lost its disk (Michael et al. 2017, for multi-writer registers). It stores and
// acknowledges writes, but answers no queries until it has copied the state of enough other replicas to intersect every
// write quorum.
extension RegisterReplica {
    /// The progress of the state transfer from each peer.
    struct RecoveryProgress: Sendable {
        /// The next position to request in each peer's store.
        var positions: ContiguousArray<RegisterPosition>
        /// The peers whose transfer is complete.
        var complete = NodeSet()
        /// The ticket after which the end of the recovery is durable.
        var end: Ticket?
    }

    mutating func writeHardState(effects: inout Effects<Self>) {
        hardStateTicket = effects.writeHardState(hardState.encoded())
        writtenReplacements = hardState.replacements
    }

    mutating func beginRecovery(at now: Now, effects: inout Effects<Self>) {
        let start = RegisterPosition(0, 0)
        recovery = RecoveryProgress(positions: ContiguousArray(repeating: start, count: members.count))
        askForTransfers(at: now, effects: &effects)
    }

    /// Periodically requests the next part from each peer whose transfer is incomplete.
    mutating func askForTransfers(at now: Now, effects: inout Effects<Self>) {
        guard let recovery, recovery.end == nil else { return }
        for other in others { askForTransfer(other, effects: &effects) }
        effects.setTimer(RegisterTimer.transfer, at: now.monotonic + options.resendInterval)
    }

    mutating func askForTransfer(_ other: Int, effects: inout Effects<Self>) {
        guard let recovery, recovery.end == nil, !recovery.complete.contains(other) else { return }
        let request = RegisterMessage.transferRequest(
            replacedIn: hardState.replacements.incarnation(at: place), incarnation: incarnation,
            from: recovery.positions[other])
        effects.send(request, to: members[other], after: hardStateTicket)
    }

    /// Stores a part of a peer's state.
    mutating func take(
        _ part: RegisterItems, from sender: Int, _ position: RegisterPosition, next: RegisterPosition?,
        effects: inout Effects<Self>
    ) {
        guard let current = recovery, current.end == nil, !current.complete.contains(sender),
            current.positions[sender] == position
        else { return }
        _ = keep(part.body, effects: &effects)
        if let next {
            recovery!.positions[sender] = next
            return askForTransfer(sender, effects: &effects)
        }
        recovery!.complete.insert(sender)
        guard votes(of: recovery!.complete) > assignment.total - assignment.write else { return }
        // Writes become durable in order, so this one implies that all copied entries are durable.
        var ended = hardState
        ended.isRecovering = false
        writtenReplacements = ended.replacements
        recovery!.end = effects.writeHardState(ended.encoded())
    }

    /// The end of the recovery is durable: from now on queries are answered.
    mutating func endRecoveryIfDurable(effects: inout Effects<Self>) {
        guard let end = recovery?.end, end <= disk.persistedThrough else { return }
        recovery = nil
        hardState.isRecovering = false
        effects.count(.snapshotInstalled)
        effects.cancelTimer(RegisterTimer.transfer)
    }
}

// Helping another replica recover.
extension RegisterReplica {
    /// Sends a part of the store to a wiped replica, after durably recording that it lost its disk.
    mutating func help(
        _ sender: Int, _ replacedIn: UInt64, _ incarnation: UInt64, from position: RegisterPosition,
        effects: inout Effects<Self>
    ) {
        guard !hardState.isRecovering else { return }
        learn(replacedIn, at: sender, effects: &effects)
        if hardState.replacements != writtenReplacements { writeHardState(effects: &effects) }
        var writer = ByteWriter(capacity: 2 * RegisterLimits.transferBytes)
        let (count, next) = store.write(from: position, upTo: RegisterLimits.transferBytes, into: &writer)
        let part = RegisterMessage.transferPart(
            incarnation: incarnation, from: position, next: next, RegisterItems(count: count, body: writer.bytes()))
        effects.send(part, to: members[sender], after: hardStateTicket)
    }

    /// Merges a message's crash vector, and returns false if the sender has lost its disk since sending it.
    mutating func isCurrent(
        _ replacements: Replacements, from sender: Int, effects: inout Effects<Self>
    ) -> Bool {
        if replacements.isEmpty, hardState.replacements.isEmpty { return true }
        guard heedsReplacements else { return true }
        for replacement in replacements.list {
            learn(replacement.incarnation, at: Int(replacement.place), effects: &effects)
        }
        return replacements.incarnation(at: sender) >= hardState.replacements.incarnation(at: sender)
    }

    /// Records that a replica lost its disk, which voids its replies.
    ///
    /// This is rare, so all rounds simply restart instead of tracking each replica's contribution.
    private mutating func learn(_ replacedIn: UInt64, at other: Int, effects: inout Effects<Self>) {
        guard other < members.count, other != place, hardState.replacements.note(replacedIn, at: other) else { return }
        guard heedsReplacements else { return }
        for number in rounds.numbers where rounds.phase(of: number) != .done {
            restart(number)
            resend(number, to: others, effects: &effects)
        }
    }
}
