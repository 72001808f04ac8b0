/// One kind of error that a server has answered with, or of a connection's failure.
package struct ServerErrorRecord: Sendable, Codable, Hashable, CustomStringConvertible {
    /// The server's address, or `node 2`.
    package var server: String
    /// The first text of its kind. What the server didn't say itself stands in parentheses.
    package var text: String
    /// How often it came, in the warm-up and after the window too.
    package var count: UInt64

    package init(server: String, text: String, count: UInt64) {
        self.server = server
        self.text = text
        self.count = count
    }

    package var description: String {
        let times = count == 1 ? "once" : "\(count) times"
        return text.first == "(" && text.last == ")"
            ? "\(server): \(text.dropFirst().dropLast()), \(times)" : "\(server) answered '\(text)' \(times)"
    }

    /// Whether an error says that no process listens at the server's address.
    package static func isClosedPort(_ text: String) -> Bool { text.lowercased().contains("connection refused") }

    /// The errors with equal servers and texts added up.
    package static func joined(_ errors: [ServerErrorRecord]) -> [ServerErrorRecord] {
        errors.orderedGroups { [$0.server, $0.text] }.map { _, same in
            ServerErrorRecord(server: same[0].server, text: same[0].text, count: same.reduce(0) { $0 &+ $1.count })
        }
    }
}
