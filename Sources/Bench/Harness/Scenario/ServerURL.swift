import UserText

/// The address of one server of an outside system: `etcd://user:password@host:2379/path?option=value`.
public struct ServerURL: Sendable, Hashable {
    /// The scheme in lower case; nil for `host:port` and for the forms of the Redis protocol without TLS.
    public var scheme: String?
    /// The user's name; nil if none is given.
    public var user: String?
    /// The password or token; nil if none is given.
    public var password: String?
    /// A name, an IP address without brackets, or the path of a Unix socket. It is empty if none is given.
    public var host: String
    /// The port; nil if none is given.
    public var port: UInt16?
    /// What follows the host, without the first slash: a database, or a root node.
    public var path = ""
    /// The options after the question mark.
    public var options: [String: String] = [:]

    /// An address without a scheme.
    public init(host: String, port: UInt16?) { (self.host, self.port) = (host, port) }

    /// Whether a text has a scheme that ``ServerAddress`` doesn't take.
    static func isNeeded(for text: String) -> Bool {
        guard let scheme = ServerAddress.scheme(of: text.trimmed).name else { return false }
        return !(["redis", "valkey"] + ServerAddress.localSchemes).contains(scheme)
    }

    package init(parsing text: String) throws(ServerAddress.Refusal) {
        guard Self.isNeeded(for: text) else {
            self = try ServerAddress(parsing: text).url
            return
        }
        let (scheme, body) = ServerAddress.scheme(of: text.trimmed)
        var (rest, query) = ServerAddress.splitQuery(body)
        self.init(host: "", port: nil)
        self.scheme = scheme
        if let at = rest.lastIndex(of: "@") {
            takeLogin(rest[..<at])
            rest = rest[rest.index(after: at)...]
        }
        let place = rest.prefix { $0 != "/" }
        path = ServerAddress.decoded(rest.dropFirst(place.count + 1))
        if !place.isEmpty {
            let hasPort = place.reversed().prefix { $0 != "]" }.contains(":")
            let (name, number) = try ServerAddress.host(place, usualPort: 1)
            (host, port) = (name, hasPort ? number : nil)
        }
        try take(query: query)
    }

    /// A login without a colon is a user for PostgreSQL, as for libpq. Otherwise it is a secret, as for `redis-cli`.
    private mutating func takeLogin(_ text: Substring) {
        var parts = text.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false)
        if parts.count == 1 { parts.insert("", at: scheme?.hasPrefix("postgres") == true ? 1 : 0) }
        if !parts[0].isEmpty { user = ServerAddress.decoded(parts[0]) }
        if !parts[1].isEmpty { password = ServerAddress.decoded(parts[1]) }
    }

    private mutating func take(query: Substring) throws(ServerAddress.Refusal) {
        for option in query.split(separator: "&") {
            let name = ServerAddress.decoded(option.prefix { $0 != "=" }).lowercased()
            let value = ServerAddress.decoded(option.drop { $0 != "=" }.dropFirst())
            switch name {
            case "user", "username": user = value.isEmpty ? nil : value
            case "password", "token": password = value.isEmpty ? nil : value
            case _ where name.contains("password") || name.contains("secret"):
                throw .init(reason: "an address is written to the results, so its only secret is the password")
            default: options[name] = value
            }
        }
    }

    /// Gives each host of a list such as `etcd://user@a,b?option` the scheme, the login and the options.
    static func completed(_ addresses: [String]) -> [String] {
        var (all, rest) = ([String](), addresses[...])
        while let first = rest.popFirst() {
            let others = isNeeded(for: first) ? rest.prefix { ServerAddress.scheme(of: $0.trimmed).name == nil } : []
            guard let last = others.last, let scheme = first.firstRange(of: "://") else {
                all.append(first)
                continue
            }
            rest = rest.dropFirst(others.count)
            let start = first.lastIndex(of: "@").map(first.index(after:)) ?? scheme.upperBound
            let end = { (host: Substring) in host.drop { $0 != "/" && $0 != "?" } }
            for host in [first[start...]] + others.map({ $0.trimmed[...] }) {
                all.append("\(first[..<start])\(host)\(end(host).isEmpty ? end(last[...]) : "")")
            }
        }
        return all
    }
}

extension ServerURL: CustomStringConvertible {
    /// The address without its password, safe to store in plans and records.
    public var description: String {
        func encoded(_ path: String) -> String {
            path.split(separator: "/", omittingEmptySubsequences: false).map { ServerAddress.encoded(String($0)) }
                .joined(separator: "/")
        }
        let login = user.map { "\(ServerAddress.encoded($0)):@" } ?? ""
        let place = (host.contains(":") ? "[\(host)]" : host) + (port.map { ":\($0)" } ?? "")
        let query = options.sorted { $0.key < $1.key }.map { "\(ServerAddress.encoded($0))=\(encoded($1))" }
        return (scheme.map { "\($0)://" } ?? "") + login + place + (path.isEmpty ? "" : "/\(encoded(path))")
            + (query.isEmpty ? "" : "?" + query.joined(separator: "&"))
    }

    /// An address of any form as plans store it, and the password that it had.
    static func stored(_ text: String) throws(ServerAddress.Refusal) -> (text: String, password: String?) {
        guard isNeeded(for: text) else {
            let address = try ServerAddress(parsing: text)
            return (address.description, address.password)
        }
        let url = try ServerURL(parsing: text)
        return (url.description, url.password)
    }
}
