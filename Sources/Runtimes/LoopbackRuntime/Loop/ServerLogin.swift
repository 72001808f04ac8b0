import UserText

/// A client's login at an external server: its user, password and database.
public struct ServerLogin: Hashable, Sendable {
    /// The user's name; nil for the server's default user.
    public var user: String?
    /// The password; nil if none is given.
    public var password: String?
    /// The number of the database.
    public var database: Int

    /// Creates a login.
    public init(user: String? = nil, password: String? = nil, database: Int = 0) {
        self.user = user
        self.password = password
        self.database = database
    }

    /// The commands that log in; the server answers each.
    public var commands: [[String]] {
        var commands: [[String]] = []
        // A user without a password must log in too, or the commands would be the default user's.
        if user != nil || password != nil { commands.append(["AUTH"] + (user.map { [$0] } ?? []) + [password ?? ""]) }
        if database != 0 { commands.append(["SELECT", "\(database)"]) }
        return commands
    }

    /// A server's text as one short line without the password, which a server may quote.
    package static func shown(_ text: String, login: ServerLogin?) -> String {
        // Redis quotes the start of an unknown command's arguments, so a part of the password may follow.
        var text = String(text[..<(text.firstRange(of: ", with args beginning with")?.lowerBound ?? text.endIndex)])
        if let password = login?.password, !password.isEmpty {
            // A password that is a word of Redis's own messages isn't being quoted.
            let isOwnText = text.hasPrefix("WRONGPASS invalid username-password pair") && text.count <= 61
            if !isOwnText { text = text.replacing(password, with: Credentials.mask) }
            if password.count > 8, let start = text.firstRange(of: password.prefix(8)) {
                text = text[..<start.lowerBound] + Credentials.mask
            }
        }
        return Printable.line(text.count > 200 ? text.prefix(200) + "…" : text).trimmed
    }
}
