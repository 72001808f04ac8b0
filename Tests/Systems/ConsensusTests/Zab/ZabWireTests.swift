import ByteCoding
import KeyValue
import ProtocolKit
import RESP
import Replication
import Testing

@testable import Consensus

@Suite("Zab's messages, requests and answers on the wire")
struct ZabWireTests {
    static let bond = Bond(session: 5 << 32 | 3, epoch: Epoch(4))
    static let point = HistoryPoint(index: LogIndex(2), zxid: .z(1, 2))

    static let messages: [ZabMessage] = [
        .notification(round: 9, role: .looking, vote: Vote(epoch: Epoch(3), zxid: .z(3, 8), candidate: NodeID(2))),
        .followerEpoch(session: 7, accepted: Epoch(3), of: NodeID(1), isReplacement: false),
        .followerEpoch(session: 7, accepted: .zero, of: nil, isReplacement: true),
        .newEpoch(bond),
        .epochAccepted(bond, current: Epoch(3), last: point, isPromise: true),
        .synchronise(bond, .diff, point), .synchronise(bond, .truncate, .start), .synchronise(bond, .snapshot, point),
        .snapshotRequest(SnapshotFetchRequest(offset: 4_096)),
        .snapshotPart(
            SnapshotFetchPart(
                mark: SnapshotMark(index: LogIndex(90), tag: Zxid.z(1 << 22, 50).rawValue), offset: 4_096,
                data: "some bytes", isLast: false)),
        .newLeader(bond, point), .newLeaderAccepted(bond, LogIndex(90)), proposal(),
        .propose(Propose(bond: bond, previous: .start, committed: nil, own: .none, transactions: [])),
        .acknowledge(bond, LogIndex(3), isGap: true), .commit(bond, LogIndex(3)),
        .forward(bond, first: 1, [Bytes([1, 2]), Bytes(), Bytes([3])]),
        .sync(bond, 12), .synced(bond, number: 12, committed: LogIndex(40)),
        .ping(bond, round: 30, committed: LogIndex(4), forwarded: 6), .pong(bond, round: 30, nil),
        .pong(bond, round: 30, LogIndex(7)), .introduce(5 << 32), .introduced(5 << 32, Epoch(4)),
    ]

    /// Three proposals after the history's second transaction, the first and the last asked for by the receiver.
    static func proposal(_ zxids: [Zxid] = [.z(1, 3), .z(4, 1), .z(4, 2)], places: [UInt32] = [0, 2]) -> ZabMessage {
        let transactions = zxids.enumerated().map { offset, zxid in
            LogRecord(
                index: LogIndex(UInt64(offset) + 3), tag: zxid.rawValue, kind: EntryKind.command.rawValue,
                payload: KeyValueRequest(.put(key: "k", value: "v")).payload)
        }
        return .propose(
            Propose(
                bond: bond, previous: point, committed: LogIndex(2),
                own: OwnProposals(first: 4, places: ContiguousArray(places)),
                transactions: ContiguousArray(transactions)))
    }

    @Test("decreasing, repeated and future-epoch zxids are rejected")
    func order() {
        for zxids in [[Zxid.z(1, 2)], [.z(1, 3), .z(1, 3)], [.z(4, 2), .z(4, 1)], [.z(5, 1)]] {
            expectInvalid(Self.proposal(zxids, places: []), what: "order of identifiers")
        }
        expectInvalid(Self.proposal(places: [0, 3]), what: "place of a request")
        expectInvalid(Self.proposal(places: [1, 1]), what: "order of places")
    }

    @Test("out-of-range epochs, indices and counts are rejected")
    func oversized() {
        let late = Bond(session: 1, epoch: Epoch(1 << 23))
        #expect(throws: WireError.self) { try ZabMessage(decoding: ZabMessage.newEpoch(late).encoded()) }
        let far = ZabMessage.commit(Self.bond, LogIndex(.max))
        #expect(throws: WireError.self) { try ZabMessage(decoding: far.encoded()) }
        var bytes = ZabMessage.forward(Self.bond, first: 1, []).encoded().array
        bytes.replaceSubrange(bytes.count - 4..<bytes.count, with: [255, 255, 255, 255])
        #expect(throws: WireError.self) { try ZabMessage(decoding: Bytes(bytes)) }
    }

    @Test("random and corrupted messages are rejected or handled without a crash")
    func random() {
        func established() -> SteppedEnsemble {
            let ensemble = SteppedEnsemble.established()
            for _ in 0..<3 { ensemble.request(.put(key: "a", value: "1"), at: 2) }
            ensemble.settle()
            return ensemble
        }
        var ensemble = established()
        // Messages with the ensemble's real bonds exercise more code.
        forEachDamaged(Self.messages + ensemble.sent.map(\.message)) { message, random in
            if random.below(64) == 0 { ensemble = established() }
            ensemble.step(random.below(3), .message(message, from: NodeID(UInt32(random.below(4)))))
            _ = ensemble.takeNetwork()
        }
    }

    // MARK: Clients

    private func parse(_ words: [String]) throws -> OrderedRequest<KeyValueRequest> { try parseRequest(words) }

    @Test("AFTER is optional, case-insensitive and round-trips")
    func after() throws {
        for (words, zxid) in [
            (["AFTER", "0", "GET", "k"], Zxid.zero), (["after", "12", "SET", "k", "v"], Zxid(12)),
            (["AFTER", "\(Int64.max)", "SET", "k", "v"], Zxid(UInt64(Int64.max))),
        ] {
            let request = try parse(words)
            #expect(request.lastSeen == zxid)
            var writer = ByteWriter()
            request.encode(into: &writer)
            guard case .command(let command, _) = try RESPCommandParser().parse(writer.readable) else {
                Issue.record("what is written is no command")
                continue
            }
            let again = try OrderedRequest<KeyValueRequest>(command)
            #expect(again.lastSeen == zxid && again.content == request.content)
        }
        #expect(try parse(["GET", "k"]).lastSeen == nil)
    }

    @Test("malformed arguments to AFTER are rejected with a helpful error")
    func nonsense() throws {
        #expect(throws: CommandError.wrongArguments(usage: "AFTER zxid command ...")) { try parse(["AFTER", "1"]) }
        for number in ["-1", "x", "9223372036854775808"] {
            #expect(throws: CommandError.notAnInteger(argument: "zxid")) { try parse(["AFTER", number, "GET", "k"]) }
        }
        #expect(throws: CommandError.self) { try parse(["AFTER", "1", "DANCE"]) }
    }
}
