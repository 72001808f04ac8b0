import ByteCoding
import ProtocolKit
import Testing

@testable import FileSystem

@Suite("A pipeline of data nodes")
struct DataPipelineTests {
    /// Three data nodes whose messages arrive at once, and whose writes are durable at once.
    private struct Cluster {
        var nodes: [NodeID: DataNode] = [:]
        var replies: [FileResponse.Answer] = []

        init() {
            for id in (3..<6).map(NodeID.init) {
                nodes[id] = DataNode(id: id, nodes: 6, options: FileSystemOptions())
                nodes[id]?.linked = NodeSet(rawValue: 0b111111)
            }
        }

        mutating func step(_ id: NodeID, _ input: Input<FileNode>) {
            var effects = Effects<FileNode>()
            nodes[id]?.step(input, at: 0, effects: &effects)
            nodes[id]?.step(.persisted(through: effects.lastTicket), at: 0, effects: &effects)
            for effect in effects.list {
                if case .send(let message, let peer, _) = effect { step(peer, .message(message, from: id)) }
                if case .reply(let response, _, _) = effect { replies.append(response.answer) }
            }
        }

        /// Appends at node 3, and returns the file's last block.
        mutating func append(_ data: Bytes, lease: UInt64, after last: Block?) -> Block? {
            let grant = Grant(
                lease: lease, length: last?.version.length ?? 0, blockCount: last == nil ? 0 : 1, last: last)
            nodes[NodeID(3)]?.writers[lease] = Writer(grant, at: 0)
            let token = RequestToken(connection: ConnectionID(0), sequence: 0)
            step(NodeID(3), .request(FileRequest(.append(lease: lease, data)), token))
            return nodes[NodeID(3)]?.writers[lease]?.last
        }

        /// Each node's bytes of a block's version.
        func copies(of block: Block) -> [Bytes] {
            nodes.values.filter { $0.store[block.id].covers(block.version) }
                .compactMap { $0.store.replicas[block.id]?.read(0..<block.version.length)?.data }
        }
    }

    @Test("a new writer cuts off the bytes that the one before it had not synced")
    func cutting() throws {
        var cluster = Cluster()
        let synced = cluster.append("synced ", lease: 1, after: nil)
        _ = cluster.append("lost", lease: 2, after: synced)
        let last = cluster.append("kept", lease: 3, after: synced)
        #expect(cluster.copies(of: try #require(last)) == Array(repeating: "synced kept", count: 3))
    }

    @Test("if most nodes lack a file's last block, they take a new one at once")
    func newBlock() throws {
        var cluster = Cluster()
        let first = cluster.append("one", lease: 1, after: nil)
        for id in [4, 5].map(NodeID.init) { cluster.nodes[id]?.store = BlockStore() }
        let appended = cluster.append("two", lease: 2, after: first)
        let second = try #require(appended)
        #expect(second.id != first?.id && cluster.copies(of: second) == ["two", "two", "two"])
        #expect(cluster.replies.map { "\($0)" } == ["length(3)", "length(6)"])
    }
}
