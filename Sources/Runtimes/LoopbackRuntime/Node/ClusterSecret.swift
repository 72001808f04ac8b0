/// The word that peers and clients must know to be served. It is sent as it is, so it keeps out strangers who can't read
/// the network's traffic.
package struct ClusterSecret: Sendable, Hashable, Codable {
    package static let lengths = 16...256

    package let text: String

    /// Takes a word of printable ASCII characters; nil for any other text, or one of the wrong length.
    package init?(_ text: String) {
        guard Self.lengths.contains(text.utf8.count), text.utf8.allSatisfy({ (0x21..<0x7F).contains($0) }) else {
            return nil
        }
        self.text = text
    }

    /// Draws 128 bits from the system's generator.
    package init() { text = (0..<32).map { _ in String(Int.random(in: 0..<16), radix: 16) }.joined() }

    package var login: ServerLogin { ServerLogin(password: text) }

    /// Compares in a time that doesn't depend on where the bytes differ.
    package func matches(_ bytes: UnsafeRawBufferPointer) -> Bool {
        bytes.count == text.utf8.count && zip(bytes, text.utf8).reduce(0) { $0 | ($1.0 ^ $1.1) } == 0
    }
}
