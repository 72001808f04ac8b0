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
        if let password { commands.append(["AUTH"] + (user.map { [$0] } ?? []) + [password]) }
        if database != 0 { commands.append(["SELECT", "\(database)"]) }
        return commands
    }
}
