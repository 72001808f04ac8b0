import ByteCoding
import KeyValue
import ProtocolKit

@testable import Ledgers

/// Byzantine replicas whose messages and syncs take no time.
final class SteppedLedger {
    enum Rules: CaseIterable { case pbft, hotStuff }

    /// The nodes that get no input.
    var down: Set<Int> = []
    /// Returns the message that arrives in the place of one that was sent; nil loses it.
    var transit: (LedgerMessage.Body, _ receiver: Int) -> LedgerMessage.Body? = { body, _ in body }
    private(set) var nodes: [LedgerNode]
    private var effects: [Effects<LedgerNode>]
    private var timers: [[TimerID: UInt64]]
    private var now = UInt64.seconds(1)
    private var sequence = UInt64(0)

    init(_ rules: Rules, replicas: UInt32 = 4, silent: Int = 0, mutation: String? = nil) throws {
        let options = VariantOptions([("signatures", "hash"), ("snapshot-bytes", "4096"), ("silent", "\(silent)")])
        let members = (0..<replicas).map { NodeID($0) }
        let make =
            switch rules {
            case .pbft: try ByzantineSystem<PBFT>(options: options, mutation: mutation).makeNode
            case .hotStuff: try ByzantineSystem<HotStuff>(options: options, mutation: mutation).makeNode
            }
        nodes = members.map { make($0, members) }
        effects = members.map { _ in Effects() }
        timers = members.map { _ in [:] }
        for node in nodes.indices { give(.start(Recovery(incarnation: 1, seed: 1)), to: node) }
    }

    subscript(node: Int) -> LedgerReplica { nodes[node].replica }

    func executed(at node: Int) -> Int { Int(self[node].state.executions) }

    func deliver(_ body: LedgerMessage.Body, from sender: UInt32, to node: Int) {
        give(.message(LedgerMessage(body), from: NodeID(sender)), to: node)
    }

    /// Sends a write to all replicas. The writes go round eight keys.
    func write(bytes: Int = 1) {
        sequence += 1
        let value = Bytes([UInt8](repeating: 1, count: bytes))
        let put = KeyValueRequest(.put(key: Bytes("\(sequence % 8)"), value: value))
        let transaction = Transaction(id: Transaction.ID(client: 1, sequence: sequence), floor: 1, payload: put.payload)
        let token = RequestToken(connection: ConnectionID(1), sequence: sequence)
        for node in nodes.indices.reversed() { give(.request(.transaction(transaction), token), to: node) }
    }

    /// Lets time pass. The first view times out after 300 ms.
    func wait(milliseconds: Int) {
        for _ in 0..<milliseconds / 10 {
            now += .milliseconds(10)
            for node in nodes.indices where !down.contains(node) {
                for (timer, time) in timers[node].sorted(by: { $0.key.rawValue < $1.key.rawValue }) where time <= now {
                    timers[node][timer] = nil
                    give(.timer(timer), to: node)
                }
            }
        }
    }

    private func give(_ first: Input<LedgerNode>, to receiver: Int) {
        var inputs = [(first, receiver)][...]
        while let (input, node) = inputs.popFirst() {
            guard !down.contains(node) else { continue }
            let (before, time) = (effects[node].lastTicket, Now(monotonic: now, wall: now))
            for next in [input, .passEnded] { nodes[node].step(next, at: time, effects: &effects[node]) }
            let ticket = effects[node].lastTicket
            if ticket > before { inputs.append((.persisted(through: ticket), node)) }
            for case .setTimer(let timer, let due) in effects[node].list { timers[node][timer] = due }
            for case .send(let message, let peer, _) in effects[node].list {
                guard let body = transit(message.body, Int(peer.rawValue)) else { continue }
                inputs.append((.message(LedgerMessage(body), from: self[node].id), Int(peer.rawValue)))
            }
            effects[node].removeAll()
        }
    }
}
