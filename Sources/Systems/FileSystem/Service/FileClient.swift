import ByteCoding
import ProtocolKit

/// A client that sends commands on names to the leader, and opens and reads files at the data nodes in turn.
@_documentation(visibility: internal)
public struct FileClient: RetryingClient {
    public typealias Node = FileNode
    public typealias Operation = FileOperation
    public typealias Result = FileResult

    /// An operation's request.
    public struct Content: Sendable {
        enum Route: Sendable {
            case leader, anyDataNode
            case holder(NodeID)
            /// The holder of the lease can't be reached, and no other node can stand in.
            case none
        }

        let request: FileRequest
        var route: Route
    }

    /// Its members are the name nodes.
    public var requests: RequestTable<Content>
    private let root: String
    private let dataNodes: [NodeID]
    private var turn: Int
    /// When each data node that has failed is asked again.
    private var shunnedUntil: [NodeID: UInt64] = [:]

    init(
        number: Int, members: [NodeID], nameNodes: Int, preferred: NodeID, timeoutNanoseconds: UInt64,
        keyPrefix: String?
    ) {
        let names = Array(members.prefix(nameNodes))
        requests = RequestTable(
            members: names, preferred: names.contains(preferred) ? preferred : names[0],
            timeoutNanoseconds: timeoutNanoseconds)
        dataNodes = members.count > nameNodes ? Array(members.dropFirst(nameNodes)) : members
        root = Self.root(keyPrefix: keyPrefix)
        turn = number
    }

    /// The directory of a load.
    static func root(keyPrefix: String?) -> String {
        guard let keyPrefix else { return "/load" }
        return "/" + String(keyPrefix.suffix(200).map { $0.isASCII && ($0.isLetter || $0.isNumber) ? $0 : "-" })
    }

    public func content(for operation: FileOperation) -> Content {
        func path(_ text: String) -> FilePath { FilePath(unchecked: root + "/" + text) }
        func name(_ command: NameCommand) -> Content { Content(request: FileRequest(.name(command)), route: .leader) }
        func data(_ command: FileRequest.Command, at handle: FileHandle? = nil) -> Content {
            Content(request: FileRequest(command), route: handle.map { .holder($0.node) } ?? .anyDataNode)
        }
        return switch operation.action {
        case .create(let file, let verifier): name(.create(path(file.description), verifier: verifier))
        case .stat(let file): name(.stat(path(file.description)))
        case .delete(let file): name(.delete(path(file.description), isRecursive: false))
        case .rename(let source, let target):
            name(.rename(path(LoadFile.shared(source).description), to: path(LoadFile.shared(target).description)))
        case .list(let directory): name(.list(path("shared/\(directory)"), cursor: 0))
        case .census: name(.stat(path("own")))
        case .deleteAll: name(.delete(FilePath(unchecked: root), isRecursive: true))
        case .open(let file, let isForced): data(.open(path(file.description), isForced: isForced))
        case .append(let handle, let transfer): data(.append(lease: handle.lease, transfer.data), at: handle)
        case .sync(let handle): data(.sync(lease: handle.lease), at: handle)
        case .close(let handle): data(.close(lease: handle.lease), at: handle)
        case .read(let file, let position, let bytes):
            data(.read(path(file.description), offset: UInt64(position * bytes), count: bytes))
        }
    }

    public func isRepeatable(_ content: Content) -> Bool {
        switch content.request.command {
        case .read, .name(.stat), .name(.list): true
        default: false
        }
    }

    public mutating func send(_ slot: Int, _ now: Now, _ effects: inout ClientEffects<Self>) {
        let server: NodeID
        switch requests[slot].route {
        case .leader: server = requests.server
        case .anyDataNode: server = nextDataNode(at: now.monotonic)
        case .holder(let node): server = node
        case .none: return requests.fail(slot, .unreachable, &effects)
        }
        effects.request(requests[slot].request, id: requests.sent(slot, to: server), to: server)
    }

    private mutating func nextDataNode(at now: UInt64) -> NodeID {
        let usable = dataNodes.filter { shunnedUntil[$0] ?? 0 <= now }
        turn += 1
        return usable.isEmpty ? dataNodes[turn % dataNodes.count] : usable[turn % usable.count]
    }

    public mutating func noteUnsent(_ slot: Int) {
        if case .holder = requests[slot].route { requests[slot].route = .none }
    }

    public mutating func turnAway(from server: NodeID, because error: OperationError, _ now: Now) {
        requests.turnAway(from: server)
        shunnedUntil[server] = now.monotonic &+ requests.timeout
    }

    public mutating func receive(
        _ response: consuming FileResponse, to slot: Int, from server: NodeID, _ now: Now,
        _ effects: inout ClientEffects<Self>
    ) {
        if let refusal = response.refusal {
            if case .rejected(let reason) = refusal, reason.hasPrefix("unavailable") {
                turnAway(from: server, because: .rejected, now)
            }
            return refused(refusal, slot, by: server, now, &effects)
        }
        let fits = Self.fits(response.answer, requests[slot].request.command)
        requests.end(
            slot,
            fits ? .answered(FileResult(answer: response.answer, node: server)) : .indeterminate(.malformedAnswer),
            &effects)
    }

    private static func fits(_ answer: FileResponse.Answer, _ command: FileRequest.Command) -> Bool {
        switch (command, answer) {
        case (.name(.create), .done), (.name(.create), .exists): true
        case (.name(.rename), .done), (.name(.rename), .exists), (.name(.rename), .missing): true
        case (.name(.stat), .done), (.name(.stat), .missing), (.name(.delete), .done), (.name(.delete), .missing): true
        case (.name(.list), .page), (.name(.list), .missing), (.read, .data), (.read, .missing): true
        case (.open, .opened), (.open, .missing), (.open, .leased), (.open, .noLease): true
        case (.append, .length), (.sync, .length), (.close, .length): true
        case (.append, .noLease), (.sync, .noLease), (.close, .noLease): true
        default: false
        }
    }
}
