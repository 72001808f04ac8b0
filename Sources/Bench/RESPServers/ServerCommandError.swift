import Deployments
import UserText

/// A server that a ``ServerCommand`` should have started isn't there.
package struct ServerCommandError: Error, CustomStringConvertible {
    let command: ServerCommand
    let reason: String
    /// The end of what the command printed.
    let output: String

    package var description: String {
        "the server of \(command.title) \(reason)\n  its command: \(Credentials.hidden(in: command.text))\n  "
            + (output.isEmpty ? "it printed nothing" : "its last output:\n\(Credentials.hidden(in: output))")
    }
}
