import ProtocolKit

@testable import FileSystem

/// A name node and the data nodes 1 to 4. Messages and syncs take no time.
final class SteppedFileSystem {
    /// The nodes that get no input. Their links stay up.
    var paused: Set<Int> = []
    private var nodes: [FileNode]
    private var effects: [Effects<FileNode>]
    private var timers: [(node: Int, timer: TimerID, due: UInt64)] = []
    private var answer: FileResponse.Answer?
    private var requests = UInt64(0)
    private var now = UInt64.seconds(1)

    init() throws {
        let system = try DistributedFileSystem(options: VariantOptions([("name-nodes", "1")]))
        let members = (0..<UInt32(5)).map { NodeID($0) }
        nodes = members.map { system.makeNode($0, members: members) }
        effects = members.map { _ in Effects() }
        for node in nodes.indices {
            give(.start(Recovery(incarnation: 1, seed: UInt64(node))), to: node)
            for peer in members where peer != members[node] { give(.linkUp(peer), to: node) }
        }
        wait(seconds: 2)
    }

    /// The running data nodes that have a replica.
    var holders: [Int] {
        nodes.indices.filter { !paused.contains($0) && nodes[$0].data?.store.replicas.isEmpty == false }
    }

    /// The answer to a command; nil if it needs time.
    @discardableResult
    func ask(_ command: FileRequest.Command, at node: Int) -> FileResponse.Answer? {
        (answer, requests) = (nil, requests + 1)
        give(.request(FileRequest(command), RequestToken(connection: ConnectionID(requests), sequence: 0)), to: node)
        return answer
    }

    /// Lets time pass. A silent data node is dead after 2 s, and an idle writer gives up after 10 s.
    func wait(seconds: UInt64) {
        let end = now + seconds * UInt64.seconds(1)
        while let next = timers.filter({ !paused.contains($0.node) }).min(by: { $0.due < $1.due }), next.due <= end {
            now = max(now, next.due)
            cancel(next.timer, of: next.node)
            give(.timer(next.timer), to: next.node)
        }
        now = end
    }

    private func cancel(_ timer: TimerID, of node: Int) { timers.removeAll { $0.node == node && $0.timer == timer } }

    private func give(_ input: Input<FileNode>, to node: Int) {
        guard !paused.contains(node) else { return }
        let before = effects[node].lastTicket
        nodes[node].step(input, at: Now(monotonic: now, wall: now), effects: &effects[node])
        nodes[node].step(.passEnded, at: Now(monotonic: now, wall: now), effects: &effects[node])
        let (list, ticket) = (effects[node].list, effects[node].lastTicket)
        effects[node].removeAll()
        for effect in list {
            switch effect {
            case .reply(let response, _, _): answer = response.answer
            case .cancelTimer(let timer): cancel(timer, of: node)
            case .setTimer(let timer, let due):
                cancel(timer, of: node)
                timers.append((node, timer, due))
            default: break
            }
        }
        if ticket > before { give(.persisted(through: ticket), to: node) }
        for case .send(let message, let peer, _) in list {
            give(.message(message, from: NodeID(UInt32(node))), to: Int(peer.rawValue))
        }
    }
}
