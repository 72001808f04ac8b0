import ByteCoding
import ProtocolKit

/// The systems of revision 9730b2a, and how what each stored in log format 2 becomes what it stores in format 4.
///
/// The conversions work on bytes and use no type of the systems, because both formats are fixed.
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
        if state.records.contains(where: { $0.tag != 0 }) {
            return ![.unreplicated, .abd, .voting, .dynamo, .lockServer].contains(self)
        }
        let isOfRegisters = state.records.allSatisfy { $0.kind == 1 && Format2Snapshots.isRegisterEntry($0.payload) }
        return (isOfRegisters ? [.abd, .voting] : [.unreplicated, .dynamo]).contains(self)
    }
}
