import ByteCoding
import ProtocolKit

@testable import Consensus

typealias SteppedReplica = Stepped<RegisterReplica>

extension Stepped where Node == RegisterReplica {
    /// A started replica of three that each have a vote, with nothing on its disk.
    init(
        _ id: UInt32 = 0, incarnation: UInt64 = 1, isReplacement: Bool = false,
        reads: RegisterReads = .alwaysWriteBack, fault: RegisterFault? = nil
    ) {
        var options = RegisterOptions()
        options.reads = reads
        options.fault = fault
        self.init(incarnation: incarnation, isReplacement: isReplacement) { [options] in
            RegisterReplica(
                id: NodeID(id), members: (0..<3).map(NodeID.init), assignment: VoteAssignment(majorityOf: 3),
                options: options)
        }
    }

    /// The round of the query sent to replica 1 in the last pass.
    var query: UInt64? {
        sent(to: 1).lazy.compactMap { if case .query(let round, _) = $0.message { round } else { nil } }.first
    }

    /// The entries, and their round, sent to replica 1 in the last pass.
    var storing: (round: UInt64, items: RegisterItems)? {
        sent(to: 1).lazy.compactMap {
            if case .store(let round, let items) = $0.message { (round, items) } else { nil }
        }
        .first
    }

    /// The crash vectors in the last pass's replies to replica 0.
    var answers: [Replacements] {
        sent(to: 0).compactMap { if case .answer(_, let replacements, _) = $0.message { replacements } else { nil } }
    }
}

extension RegisterMessage {
    /// The answer of a replica that holds nothing.
    static func nothing(_ round: UInt64) -> RegisterMessage { .holding(round, .zero, nil, [.durable]) }

    /// The answer of a replica that holds one value of the query's one key.
    static func holding(
        _ round: UInt64, _ tag: RegisterTag, _ value: Bytes?, _ holding: AnswerItem.Holding
    ) -> RegisterMessage {
        .answer(
            round: round, Replacements(),
            (value ?? Bytes()).withUnsafeBytes { .one(AnswerItem(holding: holding, tag: tag, value: $0)) })
    }

    /// A coordinator's second phase for one register.
    static func store(_ round: UInt64, _ tag: RegisterTag, _ key: Bytes, _ value: Bytes) -> RegisterMessage {
        key.withUnsafeBytes { key in
            value.withUnsafeBytes { .store(round: round, .one(RegisterEntry(tag: tag, key: key, value: $0))) }
        }
    }

    /// A replica's acknowledgement of one round.
    static func acknowledge(_ round: UInt64) -> RegisterMessage { .stored(Replacements(), rounds: [round]) }
}

extension RegisterItems {
    static func one<Item: WireCodable>(_ item: Item) -> RegisterItems { RegisterItems(count: 1, body: item.encoded()) }
}
