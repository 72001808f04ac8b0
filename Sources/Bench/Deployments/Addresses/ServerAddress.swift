import LoopbackRuntime

/// The address of a server of the Redis protocol without TLS: `host:port`, `redis://user:password@host:port/2` as in
/// Redis's tools, or `unix:///path`.
package struct ServerAddress: Sendable, Hashable {
    private enum Place: Hashable {
        /// A name or an IP address, without brackets.
        case host(String, port: UInt16)
        case path(String)
    }

    /// The port of a `redis://` address that names none.
    package static let usualPort: UInt16 = 6379
    /// The options that the Redis protocol has besides the login.
    package static let optionNames = ["db", "sentinel_username", "sentinel_password"]

    private let place: Place
    private let user: String?
    private let database: Int
    private let sentinelUser: String?

    package init(parsing text: String) throws { try self.init(try ServerURL(parsing: text)) }

    init(_ url: ServerURL) throws(AddressRefusal) {
        guard url.scheme == nil else {
            throw AddressRefusal("only a server of the Redis protocol without TLS can be used here")
        }
        guard url.options.keys.allSatisfy(Self.optionNames.contains) else {
            throw AddressRefusal(
                "the options after ? are username, password, \(Self.optionNames.joined(separator: ", ")); TLS needs "
                    + "rediss://, as in rediss://host:6379?cacert=ca.pem")
        }
        place = url.isSocket ? .path(url.host) : .host(url.host, port: url.port ?? Self.usualPort)
        database = try url.redisDatabase()
        (user, sentinelUser) = (url.user, url.options["sentinel_username"])
    }

    /// The sockets that the address stands for. A name may have several.
    func sockets(with login: ServerLogin) throws(RuntimeError) -> [SocketAddress] {
        var sockets: [SocketAddress]
        switch place {
        case .path(let path): sockets = [SocketAddress(path: path)]
        case .host(let name, let port): sockets = try SocketAddress.resolving(name, port: port)
        }
        for place in sockets.indices where !login.commands.isEmpty { sockets[place].login = login }
        return sockets
    }

    /// The connection arguments for `redis-cli`, which reads the password from `REDISCLI_AUTH`.
    package var clientArguments: [String] {
        let target =
            switch place {
            case .host(let name, let port): ["-h", name, "-p", "\(port)"]
            case .path(let path): ["-s", path]
            }
        return target + (user.map { ["--user", $0] } ?? []) + (database == 0 ? [] : ["-n", "\(database)"])
    }
}

extension ServerAddress: CustomStringConvertible {
    /// The address without its password, safe to store in plans and records.
    package var description: String {
        func query(_ options: [String?]) -> String {
            let all = (options + [sentinelUser.map { "sentinel_username=\(AddressText.encoded($0))" }]).compactMap {
                $0
            }
            return all.isEmpty ? "" : "?" + all.joined(separator: "&")
        }
        let name = user.map(AddressText.encoded)
        switch place {
        case .path(let path):
            return "unix://\(path)" + query([name.map { "username=\($0)" }, database == 0 ? nil : "db=\(database)"])
        case .host(let host, let port):
            let host = host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)"
            guard user != nil || database != 0 || sentinelUser != nil else { return host }
            return "redis://\(name.map { "\($0):@" } ?? "")\(host)" + (database == 0 ? "" : "/\(database)") + query([])
        }
    }
}

extension ServerURL {
    /// The number of the database, from the option `db` or the path.
    package func redisDatabase() throws(AddressRefusal) -> Int {
        let numbers = [path, options["db"] ?? path].compactMap { $0.isEmpty ? 0 : Int($0) }
        guard numbers.count == 2, (0...16_383).contains(numbers[1]) else {
            throw AddressRefusal("the last / or db= must be followed by the number of a database")
        }
        return numbers[1]
    }
}
