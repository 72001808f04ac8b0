import ByteCoding
import KeyValue
import ProtocolKit
import Replication

@testable import Consensus

typealias Server = Raft<KeyValueStore>

/// One Raft server driven by hand, input by input.
typealias SteppedServer = Stepped<Server>

extension Stepped<Server> {
    static var election: UInt64 { RaftOptions().electionTimeout }

    /// A started server with the given durable state.
    init(
        _ id: UInt32 = 0, of count: UInt32 = 3, options: RaftOptions = RaftOptions(), term: UInt64 = 0,
        vote: UInt32? = nil, log: [UInt64] = [], records: [LogRecord]? = nil, incarnation: UInt64 = 1,
        snapshot: (SnapshotMark, Bytes)? = nil, isReplacement: Bool = false
    ) {
        let state = RaftHardState(term: Term(term), vote: vote.map(NodeID.init))
        let disk = SteppedDisk(
            log: records ?? log.enumerated().map { Self.entry(UInt64($0.offset) + 1, term: $0.element) },
            hardState: term == 0 ? nil : state.encoded(), snapshot: snapshot.map { (mark: $0.0, data: $0.1) })
        self.init(incarnation: incarnation, disk: disk, isReplacement: isReplacement) {
            Server(id: NodeID(id), members: (0..<count).map(NodeID.init), options: options)
        }
    }

    static func entry(_ index: UInt64, term: UInt64, key: Bytes = "k", value: Bytes = "v") -> LogRecord {
        LogRecord(
            index: LogIndex(index), tag: term, kind: EntryKind.command.rawValue,
            payload: KeyValueRequest(.put(key: key, value: value)).payload)
    }

    /// A new leader whose no-op server 1 has acknowledged.
    static func established(of count: UInt32 = 3, options: RaftOptions = RaftOptions()) -> SteppedServer {
        var server = SteppedServer(of: count, options: options)
        server.elect()
        server.match(1, from: 1)
        return server
    }

    /// Fires the election timer after a multiple of the shortest election timeout.
    mutating func timeOut(periods: UInt64 = 2) {
        wait(periods * Self.election)
        pass(.timer(RaftTimer.election))
    }

    mutating func receiveVote(in term: Term, from voter: UInt32, isPreVote: Bool = false) {
        receive(.voteResponse(VoteResponse(term: term, isGranted: true, isPreVote: isPreVote)), from: voter)
    }

    /// Wins the next term with server 1's pre-vote and vote, and persists the no-op.
    mutating func elect() {
        timeOut()
        if node.role == .preCandidate { receiveVote(in: node.currentTerm.next, from: 1, isPreVote: true) }
        persist()
        receiveVote(in: node.currentTerm, from: 1)
        persist()
    }

    /// A follower's answer that its log agrees through an index.
    mutating func match(_ index: UInt64, from: UInt32, round: UInt64? = nil) {
        let response = AppendResponse(
            term: node.currentTerm, round: round ?? node.replica.reads.round, outcome: .matched(LogIndex(index)))
        receive(.appendResponse(response), from: from)
    }

    mutating func request(_ command: KeyValueCommand, _ sequence: UInt64 = 0) {
        pass(
            .request(.content(KeyValueRequest(command)), RequestToken(connection: ConnectionID(1), sequence: sequence)))
    }

    /// An operator's request.
    mutating func ask(_ administration: RaftAdministration, _ sequence: UInt64 = 0) {
        pass(.request(.administration(administration), RequestToken(connection: ConnectionID(9), sequence: sequence)))
    }

    /// A heartbeat that every follower answers: its log agrees through `index`.
    mutating func heartbeat(answeredBy followers: [UInt32] = [], match index: UInt64 = 0) {
        wait(node.options.heartbeatInterval)
        pass(.timer(RaftTimer.heartbeat))
        for follower in followers { match(index, from: follower) }
    }

    /// The AppendEntries sent to a node.
    func appends(to peer: UInt32) -> [AppendEntries] {
        sent(to: peer).compactMap { if case .appendEntries(let message) = $0.message { message } else { nil } }
    }

    /// The answers to AppendEntries sent to a node.
    func acknowledgements(to peer: UInt32) -> [(response: AppendResponse, after: Ticket)] {
        sent(to: peer).compactMap {
            if case .appendResponse(let response) = $0.message { (response, $0.after) } else { nil }
        }
    }

    /// The vote given to a node.
    func vote(to peer: UInt32) -> VoteResponse? {
        sent(to: peer).lazy.compactMap { if case .voteResponse(let vote) = $0.message { vote } else { nil } }.first
    }

    /// The terms of the log's entries.
    var terms: [UInt64] { node.replica.log.records[node.replica.log.head...].map(\.tag) }
}

extension AppendEntries {
    /// A leader's message with entries of these terms after an index.
    init(
        term: UInt64, after index: UInt64, of previousTerm: UInt64, _ terms: [UInt64], commit: UInt64 = 0,
        round: UInt64 = 0
    ) {
        let entries = terms.enumerated().map {
            SteppedServer.entry(index + 1 + UInt64($0.offset), term: $0.element)
        }
        self.init(
            term: Term(term), previousIndex: LogIndex(index), previousTerm: Term(previousTerm),
            commitIndex: LogIndex(commit), round: round, entries: ContiguousArray(entries))
    }
}

extension RaftMessage {
    static func voteRequest(_ term: UInt64, last: UInt64 = 0, of lastTerm: UInt64 = 0, pre: Bool = false) -> Self {
        .requestVote(
            RequestVote(term: Term(term), lastLogIndex: LogIndex(last), lastLogTerm: Term(lastTerm), isPreVote: pre))
    }
}
