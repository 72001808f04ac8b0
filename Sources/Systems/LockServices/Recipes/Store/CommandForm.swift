/// The syntax of a command: its name, followed by whichever of key, value and number it takes.
public struct CommandForm: Sendable {
    struct Arguments: OptionSet, Sendable {
        let rawValue: UInt8
        static let key = Arguments(rawValue: 1)
        static let value = Arguments(rawValue: 2)
        static let number = Arguments(rawValue: 4)
    }

    let code: UInt8
    let word: StaticString
    let takes: Arguments
    let usage: StaticString
    var isRead = false

    /// Number of words.
    var count: Int {
        1 + (takes.contains(.key) ? 1 : 0) + (takes.contains(.value) ? 1 : 0) + (takes.contains(.number) ? 1 : 0)
    }
}

/// The commands that every ``SessionStore`` has. Services number theirs from 8.
enum SessionCommand {
    /// Opens a session with an inactivity timeout in milliseconds.
    static let open: UInt8 = 0
    /// Keeps a session alive, and announces its current connection.
    static let renew: UInt8 = 1
    /// Writes to the resource that a lock guards, presenting the grant's fencing token.
    static let fencedWrite: UInt8 = 2

    static let forms = [
        CommandForm(code: open, word: "SESSION.OPEN", takes: .number, usage: "SESSION.OPEN milliseconds"),
        CommandForm(
            code: renew, word: "SESSION.RENEW", takes: .number,
            usage: "SESSION id connection SESSION.RENEW milliseconds"),
        CommandForm(code: fencedWrite, word: "FENCEDSET", takes: [.key, .number], usage: "FENCEDSET name token"),
    ]
}
