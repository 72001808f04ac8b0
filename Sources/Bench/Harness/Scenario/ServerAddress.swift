import LoopbackRuntime
import UserText

/// The address of an external server: `host:port`, `redis://user:password@host:port/2` as in Redis's tools, or
/// `unix:///path`.
package struct ServerAddress: Sendable, Hashable {
    /// The reason why a text isn't an address. It doesn't quote the text, any part of which may be a password.
    package struct Refusal: Error {
        let reason: String
    }

    private enum Place: Hashable {
        /// A name or an IP address, without brackets.
        case host(String, port: UInt16)
        case path(String)
    }

    /// The port of a `redis://` address that names none.
    private static let usualPort: UInt16 = 6379

    static let localSchemes = ["unix", "redis+unix", "redis-socket"]

    private var place = Place.path("")
    /// The user; nil for the server's default user.
    package var user: String?
    package var password: String?
    package var database = 0

    package init(parsing text: String) throws(Refusal) {
        let (scheme, body) = Self.scheme(of: text.trimmed)
        let isLocal = Self.localSchemes.contains { $0 == scheme } || (scheme == nil && body.first == "/")
        guard !ServerURL.isNeeded(for: text) else {
            throw Refusal(reason: "only a server of the Redis protocol without TLS can be used here")
        }
        var (rest, query) = Self.splitQuery(body)
        if rest.first != "/" || !isLocal, let at = rest.lastIndex(of: "@") {
            takeLogin(rest[..<at])
            rest = rest[rest.index(after: at)...]
        }
        if isLocal {
            guard (1...SocketAddress.longestPath).contains(rest.utf8.count), !rest.contains("\0") else {
                throw Refusal(reason: "the path of a Unix socket has 1 to \(SocketAddress.longestPath) bytes")
            }
            place = .path(String(rest))
        } else {
            let host = rest.prefix { $0 != "/" }
            try takeDatabase(rest.dropFirst(host.count + 1))
            let (name, port) = try Self.host(host, usualPort: scheme == nil ? nil : Self.usualPort)
            place = .host(name, port: port)
        }
        try take(query: query)
    }

    static func scheme(of text: String) -> (name: String?, rest: Substring) {
        let name = text.prefix { $0.isLetter || $0 == "+" || $0 == "-" }
        let rest = text.dropFirst(name.count)
        if rest.hasPrefix("://") { return (name.lowercased(), rest.dropFirst(3)) }
        return name.lowercased() == "unix" && rest.hasPrefix(":/") ? ("unix", rest.dropFirst()) : (nil, text[...])
    }

    /// Splits options such as `?db=2` off. A question mark before the last `@` is otherwise a part of a password.
    static func splitQuery(_ text: Substring) -> (rest: Substring, query: Substring) {
        let marks = text.indices.filter { text[$0] == "?" }
        let mark = marks.first { !text[$0...].contains("@") || text[$0...].lowercased().contains("password=") }
        return mark.map { (text[..<$0], text[$0...].dropFirst()) } ?? (text, "")
    }

    /// `user:password`, or a password alone, as `redis-cli` reads it.
    private mutating func takeLogin(_ text: Substring) {
        let parts = text.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false)
        if parts.count == 2, !parts[0].isEmpty { user = Self.decoded(parts[0]) }
        if let last = parts.last, !last.isEmpty { password = Self.decoded(last) }
    }

    private mutating func takeDatabase(_ text: Substring) throws(Refusal) {
        guard let number = text.isEmpty ? 0 : Int(text), (0...16_383).contains(number) else {
            throw Refusal(reason: "the last / must be followed by the number of a database")
        }
        database = number
    }

    private mutating func take(query: Substring) throws(Refusal) {
        for option in query.split(separator: "&") {
            let value = option.drop { $0 != "=" }.dropFirst()
            switch option.prefix(while: { $0 != "=" }).lowercased() {
            case "db": try takeDatabase(value)
            case "user", "username": user = value.isEmpty ? nil : Self.decoded(value)
            case "password": password = value.isEmpty ? nil : Self.decoded(value)
            default: throw Refusal(reason: "the options after ? are db, username and password")
            }
        }
    }

    static func host(_ text: Substring, usualPort: UInt16?) throws(Refusal) -> (name: String, port: UInt16) {
        let isBracketed = text.first == "["
        let host = isBracketed ? text.dropFirst().prefix { $0 != "]" } : text.prefix { $0 != ":" }
        let rest = text.dropFirst(host.count + (isBracketed ? 2 : 0))
        let isName = host.allSatisfy {
            $0.isASCII && ($0.isLetter || $0.isNumber || (isBracketed ? ":.%-_" : ".-_").contains($0))
        }
        let port = rest.isEmpty ? usualPort : rest.first == ":" ? UInt16(rest.dropFirst()) : nil
        guard isName, (1...253).contains(host.count), let port, port > 0 else {
            throw Refusal(reason: "host:port is needed, the port from 1 to 65535, and an IPv6 host in brackets")
        }
        return (String(host), port)
    }

    /// Decodes percent escapes such as `%3A`.
    static func decoded(_ text: Substring) -> String {
        var bytes: [UInt8] = []
        var rest = text.utf8[...]
        while let byte = rest.popFirst() {
            if byte == UInt8(ascii: "%"), rest.count >= 2, let value = UInt8(String(rest.prefix(2)) ?? "", radix: 16) {
                bytes.append(value)
                rest = rest.dropFirst(2)
            } else {
                bytes.append(byte)
            }
        }
        return String(decoding: bytes, as: UTF8.self)
    }

    static func encoded(_ text: String) -> String {
        text.utf8.map { byte in
            let character = Character(Unicode.Scalar(byte))
            let isPlain = byte > 0x20 && byte < 0x7F && !"%:@/?&=,'\"".contains(character)
            return isPlain ? String(character) : "%" + String(0x100 + Int(byte), radix: 16).dropFirst()
        }.joined()
    }

    /// Splits a list of addresses at its commas, except for those within a password.
    package static func list(_ text: String) -> [String] {
        let parts = text.split(separator: ",", omittingEmptySubsequences: false).map(String.init)
        var addresses: [String] = []
        for (place, part) in parts.enumerated() {
            let hasScheme = { (part: String) in scheme(of: part.trimmed).name != nil }
            guard let open = addresses.last, !hasScheme(part) else {
                addresses.append(part)
                continue
            }
            // What follows an `@` may still be a password, unless it has a port and the next login has a form of its own.
            let login = parts[place...].prefix { !hasScheme($0) }.first { $0.contains("@") }?.prefix { $0 != "@" }
            let hasPort = open.lastIndex(of: "@").map { open[$0...].contains(":") } == true
            let isComplete = hasPort && (try? ServerAddress(parsing: open)) != nil && open.last?.isNumber == true
            let isInLogin = login.map { !isComplete || !$0.contains(":") } ?? false
            if isInLogin || open.lowercased().contains("password=") {
                addresses[addresses.count - 1] += "," + part
            } else {
                addresses.append(part)
            }
        }
        return ServerURL.completed(addresses)
    }

    /// The sockets that the address stands for, with the login. A name may have several.
    func sockets(_ passwords: ServerPasswords) throws(RuntimeError) -> [SocketAddress] {
        let login = ServerLogin(user: user, password: password ?? passwords[description], database: database)
        var sockets: [SocketAddress]
        switch place {
        case .path(let path): sockets = [SocketAddress(path: path)]
        case .host(let name, let port): sockets = try SocketAddress.resolving(name, port: port)
        }
        for place in sockets.indices where !login.commands.isEmpty { sockets[place].login = login }
        return sockets
    }

    /// The address in the form that all systems share.
    var url: ServerURL {
        var url =
            switch place {
            case .host(let name, let port): ServerURL(host: name, port: port)
            case .path(let path): ServerURL(host: path, port: nil)
            }
        (url.user, url.password, url.path) = (user, password, database == 0 ? "" : "\(database)")
        return url
    }

    /// The connection arguments for `redis-cli`, which reads the password from `REDISCLI_AUTH`.
    var clientArguments: [String] {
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
        let login = user.map { "\(Self.encoded($0)):@" } ?? ""
        switch place {
        case .path(let path):
            let options =
                (user.map { ["username=\(Self.encoded($0))"] } ?? []) + (database == 0 ? [] : ["db=\(database)"])
            return "unix://\(path)" + (options.isEmpty ? "" : "?" + options.joined(separator: "&"))
        case .host(let name, let port):
            let host = name.contains(":") ? "[\(name)]:\(port)" : "\(name):\(port)"
            guard user != nil || database != 0 else { return host }
            return "redis://\(login)\(host)" + (database == 0 ? "" : "/\(database)")
        }
    }
}
