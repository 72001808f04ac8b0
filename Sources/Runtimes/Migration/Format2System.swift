import ByteCoding
import ProtocolKit

/// The systems of revision 9730b2a, and how what each stored in log format 2 becomes what it stores in format 4.
///
/// The conversions work on bytes and use no type of the systems, because both formats are fixed.
///
/// Format 2 names neither its system nor the number of nodes, so a wrong one isn't always noticed. For example, `abd`
/// and `voting` store the same data.
enum Format2System: String, CaseIterable {
    case unreplicated, raft, zab, abd, voting, dynamo, paxos
    case multiPaxos = "multi-paxos"
    case primaryBackup = "primary-backup"
    case lockServer = "lock-server"
    case twoPhaseCommit = "2pc"

    /// The state in format 4; nil if this system can't have written it. Format 2 doesn't name the system.
    func converted(_ old: StoredState, node: Int, nodes: Int) -> StoredState? {
        guard mayHaveWritten(old) else { return nil }
        return try? convert(old, node: node, nodes: nodes)
    }

    private func convert(_ old: StoredState, node: Int, nodes: Int) throws(WireError) -> StoredState {
        var state = old
        switch self {
        case .unreplicated, .raft, .zab, .paxos, .multiPaxos, .primaryBackup:
            if let (mark, data) = old.snapshot {
                state.snapshot = (mark, try Format2Snapshots.keyValue(data, hasConfiguration: self == .raft))
            }
            // Format 4 leaves out the proposer of the accepted epoch if there is none.
            if self == .zab, let bytes = old.hardState?.array, bytes[4] == 0 {
                state.hardState = Bytes(Array(bytes[..<5] + bytes[9...]))
            }
        case .abd, .voting:
            if let data = old.snapshot?.data { try Format2Snapshots.checkRegisters(data) }
        case .dynamo:
            if let (mark, data) = old.snapshot { state.snapshot = (mark, try Format2Snapshots.dynamo(data)) }
        case .lockServer: break
        case .twoPhaseCommit: state = try Format2Bank.converted(old, node: node, participants: nodes - 1)
        }
        return state
    }

    /// Whether the hard state and the log have this system's form.
    private func mayHaveWritten(_ state: StoredState) -> Bool {
        if let count = state.hardState?.count {
            return switch self {
            case .multiPaxos: count == 9
            case .zab: count == 14
            case .lockServer: count == 16
            case .raft: count == 17
            case .primaryBackup: count > 17
            case .unreplicated, .abd, .voting, .dynamo, .paxos, .twoPhaseCommit: false
            }
        }
        guard !state.records.isEmpty else { return self != .lockServer || state.snapshot == nil }
        // The journal of a Paxos acceptor has markers, of kind 16, and promises, of kind 17.
        if state.records.contains(where: { $0.kind >= 16 }) { return self == .paxos || self == .multiPaxos }
        // The others store a term or an epoch before a record. Transactions have the incarnation above bit 40.
        if state.records.contains(where: { $0.tag >= 1 << 40 }) { return self == .twoPhaseCommit }
        if state.records.contains(where: { $0.tag != 0 }) {
            return [.primaryBackup, .paxos, .multiPaxos].contains(self)
        }
        let isOfRegisters = state.records.allSatisfy { $0.kind == 1 && Format2Snapshots.isRegisterEntry($0.payload) }
        return switch self {
        case .abd, .voting: isOfRegisters
        case .unreplicated: !isOfRegisters && state.records.allSatisfy(Self.mayBeCommand)
        case .dynamo: !isOfRegisters && state.records.allSatisfy(Self.mayBeOfDynamo)
        default: false
        }
    }

    /// A tick is a time. A command has a code; without a session's stamp, the length of its key follows.
    private static func mayBeCommand(_ record: LogRecord) -> Bool {
        let payload = record.payload
        guard record.kind == 1 else { return record.kind == 0 || (record.kind == 2 && payload.count == 8) }
        guard !payload.isEmpty, (1...8).contains(payload[0] & 0x7F) else { return false }
        return payload[0] >= 8 || holdsKey(payload, at: 1)
    }

    /// A stored key begins with its length, and a hint with its targets.
    private static func mayBeOfDynamo(_ record: LogRecord) -> Bool {
        (1...4).contains(record.kind) && holdsKey(record.payload, at: record.kind == 1 ? 0 : 8)
    }

    private static func holdsKey(_ payload: Bytes, at start: Int) -> Bool {
        guard payload.count >= start + 4 else { return false }
        return (0..<4).reduce(0) { $0 | Int(payload[start + $1]) << ($1 * 8) } <= payload.count - start - 4
    }
}
