/// A shell command that starts a server of the Redis protocol and runs until it is stopped.
///
/// It finds its port in `$PORT`, the loopback address in `$HOST`, and an empty folder of its own in `$DATA`.
package struct ServerCommand: Sendable, Hashable, Codable {
    /// The server in messages: `side A`.
    package var title: String
    package var text: String
    /// The folder in which the command runs.
    package var folder: String
    /// How long the server may take until it answers.
    package var startNanoseconds: UInt64

    package static let usualStartNanoseconds: UInt64 = 30_000_000_000
    /// Stands for the server's address in plans and records, since each trial has another port.
    package static let address = "127.0.0.1:$PORT"

    package init(title: String, text: String, folder: String, startNanoseconds: UInt64) {
        self.title = title
        self.text = text
        self.folder = folder
        self.startNanoseconds = startNanoseconds
    }
}
