import ByteCoding
import Foundation
import Glibc
import RESP
import Synchronization
import Testing

/// A server on loopback in front of each node of an honest cluster, which tells a ``Lie`` or none.
final class LyingProxy: @unchecked Sendable {  // only its thread uses the connections and the liar
    /// What passed through a proxy.
    struct Traffic: Sendable {
        /// The words of the commands that are in capitals.
        var commands: Set<Bytes> = []
        var lies = 0
    }

    /// A client's connection and the proxy's own to the node.
    private final class Link {
        let number: Int
        let client: Int32
        let node: Int32
        var requests: [UInt8] = []
        var answers: [UInt8] = []
        var unanswered: [[Bytes]] = []

        init(number: Int, client: Int32, node: Int32) {
            (self.number, self.client, self.node) = (number, client, node)
        }

        deinit {
            close(client)
            close(node)
        }
    }

    private let lie: Lie?
    private let liar: Liar
    private var listeners: [(socket: Int32, nodePort: UInt16)] = []
    private var links: [Link] = []
    private var linkCount = 0
    private var commands: Set<Bytes> = []
    private var chunk = [UInt8](repeating: 0, count: 1 << 16)
    private let isOver = Atomic(false)

    private init(_ lie: Lie?, interval: Int) {
        self.lie = lie
        liar = Liar(interval: interval)
    }

    /// Runs a proxy in front of nodes on loopback while `body` runs, which gets the proxy's addresses.
    static func with<Value>(
        _ lie: Lie?, oneIn interval: Int = 1, before nodes: [String], _ body: ([String]) async throws -> Value
    ) async throws -> (value: Value, traffic: Traffic) {
        let proxy = LyingProxy(lie, interval: interval)
        let addresses = try nodes.map { try proxy.listen(for: $0) }
        async let traffic = onThread { proxy.run() }
        let value: Value
        do {
            defer { proxy.isOver.store(true, ordering: .relaxed) }
            value = try await body(addresses)
        }
        return (value, try await traffic)
    }

    // MARK: Sockets

    private static func withLoopback<Value>(
        port: UInt16, _ body: (UnsafeMutablePointer<sockaddr>, socklen_t) -> Value
    ) -> (value: Value, port: UInt16) {
        var address = sockaddr_in()
        address.sin_family = sa_family_t(AF_INET)
        address.sin_port = port.bigEndian
        address.sin_addr.s_addr = UInt32(0x7F00_0001).bigEndian
        let value = withUnsafeMutablePointer(to: &address) {
            $0.withMemoryRebound(to: sockaddr.self, capacity: 1) { body($0, socklen_t(MemoryLayout<sockaddr_in>.size)) }
        }
        return (value, UInt16(bigEndian: address.sin_port))
    }

    private static func makeSocket() -> Int32 {
        socket(AF_INET, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
    }

    private func listen(for node: String) throws -> String {
        let nodePort = try #require(node.split(separator: ":").last.flatMap { UInt16($0) })
        let listener = Self.makeSocket()
        let (isListening, port) = Self.withLoopback(port: 0) { address, size in
            var size = size
            return bind(listener, address, size) == 0 && Glibc.listen(listener, 128) == 0
                && getsockname(listener, address, &size) == 0
        }
        try #require(isListening)
        listeners.append((listener, nodePort))
        return "127.0.0.1:\(port)"
    }

    private func accept(at listener: (socket: Int32, nodePort: UInt16)) {
        let client = Glibc.accept(listener.socket, nil, nil)
        guard client >= 0 else { return }
        linkCount += 1
        let link = Link(number: linkCount, client: client, node: Self.makeSocket())
        guard Self.withLoopback(port: listener.nodePort, { connect(link.node, $0, $1) }).value == 0 else { return }
        var on: Int32 = 1
        for socket in [link.client, link.node] { setsockopt(socket, Int32(IPPROTO_TCP), TCP_NODELAY, &on, 4) }
        links.append(link)
    }

    private func run() -> Traffic {
        var watched: [pollfd] = []
        while !isOver.load(ordering: .relaxed) {
            if watched.isEmpty {
                let sockets = links.flatMap { [$0.client, $0.node] } + listeners.map(\.socket)
                watched = sockets.map { pollfd(fd: $0, events: Int16(POLLIN), revents: 0) }
            }
            guard poll(&watched, nfds_t(watched.count), 10) > 0 else { continue }
            let known = links
            var hasChanged = false
            var place = 0
            while place < watched.count {
                defer { place += 1 }
                guard watched[place].revents != 0 else { continue }
                if place >= 2 * known.count {
                    accept(at: listeners[place - 2 * known.count])
                    hasChanged = true
                } else if !forward(on: known[place / 2], isRequest: place.isMultiple(of: 2)) {
                    links.removeAll { $0 === known[place / 2] }
                    hasChanged = true
                }
            }
            if hasChanged { watched = [] }
        }
        links = []
        for listener in listeners { close(listener.socket) }
        return Traffic(commands: commands, lies: liar.told)
    }

    // MARK: Messages

    /// Passes on the complete messages that have arrived; returns false if the connection has ended.
    private func forward(on link: Link, isRequest: Bool) -> Bool {
        let count = recv(isRequest ? link.client : link.node, &chunk, 1 << 16, 0)
        guard count > 0 else { return false }
        liar.connection = link.number
        var input = (isRequest ? link.requests : link.answers) + chunk[..<count]
        var output: [UInt8] = []
        while let (value, size) = input.withUnsafeBytes({ try? RESPValue.parse($0) }) {
            let changed = isRequest ? request(value, on: link) : answer(value, on: link)
            if changed == value {
                output += input[..<size]
            } else {
                var writer = ByteWriter()
                writer.write(changed)
                writer.bytes().withUnsafeBytes { output += $0 }
            }
            input.removeFirst(size)
        }
        if isRequest { link.requests = input } else { link.answers = input }
        return send(isRequest ? link.node : link.client, output, output.count, Int32(MSG_NOSIGNAL)) == output.count
    }

    private func request(_ value: RESPValue, on link: Link) -> RESPValue {
        var words: [Bytes] = []
        if case .array(let parts) = value {
            for case .bulk(let word) in parts { words.append(word) }
        }
        link.unanswered.append(words)
        guard let lie else {
            commands.formUnion(words.filter { !$0.isEmpty && (0x41...0x5A).contains($0[0]) && $0.count < 16 })
            return value
        }
        lie.request(&words, liar)
        return .array(words.map { .bulk($0) })
    }

    private func answer(_ value: RESPValue, on link: Link) -> RESPValue {
        var value = value
        if case .push = value {
            lie?.answer(&value, [], liar)
        } else if !link.unanswered.isEmpty {
            let words = link.unanswered.removeFirst()
            lie?.answer(&value, words, liar)
        }
        return value
    }
}
