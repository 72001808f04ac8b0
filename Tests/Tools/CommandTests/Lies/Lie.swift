import ByteCoding
import RESP
import Records

/// One way in which a server breaks its promise. A ``LyingProxy`` tells it by changing what passes between a client and
/// an honest node.
///
/// A lie applies to every system whose default load has its kind of operation, whose clients send its commands, and
/// that promises one of the properties that it breaks.
struct Lie: Sendable {
    var name: String
    /// The properties that the lie breaks, as verdicts name them.
    var breaks: Set<String>
    /// A kind of operation that the load must have.
    var kind: String
    /// Words that the clients' commands must contain.
    var commands: Set<Bytes>
    /// The flags of a load that gives occasion to the lie, if the default load doesn't. Such a lie is told always.
    var flags: [(field: TrialSetting, values: [String])] = []
    /// Changes a command on its way to the node.
    var request: @Sendable (_ words: inout [Bytes], Liar) -> Void = { _, _ in }
    /// Changes an answer on its way to the client. `words` is the command as the client sent it, and empty for a push.
    var answer: @Sendable (_ value: inout RESPValue, _ words: [Bytes], Liar) -> Void = { _, _, _ in }

    /// The lies about all services.
    static let all = keyValue + databases + locks + bank + transactions + work + payments + files
}

/// The state of a server that tells one lie.
final class Liar {
    /// The lie is told once in this many operations.
    let interval: Int
    /// The number of the connection whose command or answer is being handled.
    var connection = 0
    /// Whatever a lie has to remember.
    var memory: [[Bytes]: Bytes] = [:]
    /// How often the lie was told.
    var told = 0
    private var operations = 0

    init(interval: Int) { self.interval = interval }

    /// The connection's number as a part of a key in ``memory``.
    var client: Bytes { Bytes("\(connection)") }

    /// Counts an operation, and returns whether to lie about it. A lie that is due waits for an operation that allows it.
    func lies(if isPossible: Bool = true) -> Bool {
        operations += 1
        guard isPossible, operations >= interval else { return false }
        operations = 0
        told += 1
        return true
    }
}

extension [Bytes] {
    /// The position of the argument that follows a command's name, which may come after a session's words.
    func place(after name: Bytes) -> Int? { firstIndex(of: name).flatMap { $0 + 1 < count ? $0 + 1 : nil } }
}
