/// The causes of failures that clients have met: the first text of each kind, and how often it came.
public struct ServerErrors: Sendable {
    package struct Entry: Sendable {
        /// The server's position among the clients' addresses.
        package let server: Int
        package let text: String
        package fileprivate(set) var count: UInt64
        fileprivate let kind: [UInt8]
    }

    /// The most kinds that are kept for each server.
    private static let mostKinds = 8

    /// The kinds, in the order in which they first came.
    package private(set) var entries: [Entry] = []

    /// The answers that couldn't be read or had no request. Each has ended its connection.
    package internal(set) var unreadAnswers = 0

    /// No errors.
    public init() {}

    /// Counts an error of the server at a position. Texts that begin alike are of one kind.
    public mutating func note(_ text: String, of server: Int) {
        Array(text.utf8).withUnsafeBytes { note($0, of: server, login: nil) }
    }

    /// Counts an error line of a server, or the reason why a connection failed.
    mutating func note(_ line: UnsafeRawBufferPointer, of server: Int, login: ServerLogin?) {
        let kind = Self.kind(of: line)
        if let place = entries.firstIndex(where: { $0.server == server && $0.kind.elementsEqual(kind) }) {
            entries[place].count &+= 1
        } else if entries.count(where: { $0.server == server }) < Self.mostKinds {
            let text = ServerLogin.shown(String(decoding: line, as: UTF8.self), login: login)
            entries.append(Entry(server: server, text: text, count: 1, kind: Array(kind)))
        }
    }

    /// The first three words, up to a digit. What follows may differ from one error to the next, but a code doesn't.
    private static func kind(of line: UnsafeRawBufferPointer) -> Slice<UnsafeRawBufferPointer> {
        let hasCode = line.starts(with: "error ".utf8) || line.starts(with: "HTTP ".utf8)
        var spaces = 0
        return line.prefix(64).prefix { byte in
            if byte == 0x20 { spaces += 1 }
            return spaces < 3 && (!(0x30...0x39).contains(byte) || (hasCode && spaces == 1))
        }
    }
}
