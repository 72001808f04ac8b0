import ByteCoding
import KeyValue
import ProtocolKit
import Replication

@testable import Consensus

typealias ZabServer = Zab<KeyValueStore>
/// Zab processes driven by hand.
typealias SteppedEnsemble = SteppedNetwork<ZabServer>

extension SteppedNetwork<ZabServer> {
    convenience init(_ count: Int = 3, options: ZabOptions = ZabOptions()) {
        self.init(count) { ZabServer(id: $0, members: $1, options: options) }
    }

    var options: ZabOptions { make(NodeID(0)).options }

    /// Sets a server's durable state before it starts.
    func prepare(_ id: Int, accepted: UInt32, current: UInt32, history: [Zxid]) {
        let state = ZabHardState(
            acceptedEpoch: Epoch(accepted), acceptedFrom: nil, currentEpoch: Epoch(current), isReplacement: false)
        disks[id] = SteppedDisk(log: Self.records(history), hardState: state.encoded())
    }

    static func records(_ history: [Zxid]) -> [LogRecord] {
        history.enumerated().map { offset, zxid in
            LogRecord(
                index: LogIndex(UInt64(offset) + 1), tag: zxid.rawValue, kind: EntryKind.command.rawValue,
                payload: KeyValueRequest(.put(key: "k", value: Bytes("\(zxid)"))).payload)
        }
    }

    /// An ensemble with an established leader.
    static func established(_ count: Int = 3, _ change: (inout ZabOptions) -> Void = { _ in }) -> SteppedEnsemble {
        let ensemble = SteppedEnsemble(count, options: ZabOptions.with(change))
        ensemble.establish()
        return ensemble
    }

    /// Starts all and waits until one leads and the others follow.
    func establish(_ ids: [Int]? = nil) {
        for id in ids ?? Array(nodes.indices) where nodes[id] == nil { start(id) }
        settle()
        wait(3 * options.electionTimeout)
    }

    var leader: Int? { nodes.firstIndex { $0?.role == .leading && $0?.phase == .broadcast } }

    func isServing(_ id: Int) -> Bool { nodes[id]?.phase == .broadcast }

    /// The identifiers of a server's history, without what is discarded.
    func history(_ id: Int) -> [Zxid] {
        guard let log = nodes[id]?.replica.log else { return [] }
        return log.records[log.head...].map { Zxid($0.tag) }
    }

    /// Sends a request to a server without delivering any messages.
    func request(_ command: KeyValueCommand, at id: Int, on connection: UInt64 = 1, after zxid: Zxid? = .zero) {
        ask(OrderedRequest(KeyValueRequest(command), after: zxid), at: id, on: connection)
    }

    /// Sends a request to a server and delivers all messages.
    func submit(_ command: KeyValueCommand, at id: Int, on connection: UInt64 = 1, after zxid: Zxid? = .zero) {
        request(command, at: id, on: connection, after: zxid)
        settle()
    }
}

extension Zxid {
    /// An identifier as tests write it: `z(2, 7)`.
    static func z(_ epoch: UInt32, _ counter: UInt64) -> Zxid { Zxid(epoch: Epoch(epoch), counter: counter) }
}

extension Array where Element == Zxid {
    /// The first transactions of an epoch.
    static func run(_ epoch: UInt32, _ counters: ClosedRange<UInt64>) -> [Zxid] { counters.map { .z(epoch, $0) } }
}
