import LoopbackRuntime

/// The address of an external server: `host:port`, or `redis://user:password@host:port/2` as in Redis's tools.
package struct ServerAddress: Sendable, Hashable {
    /// The reason why a text isn't an address. It doesn't quote the text.
    struct Refusal: Error {
        let reason: String
    }

    /// The port of a `redis://` address that names none.
    static let usualPort: UInt16 = 6379

    package var host: String
    package var port: UInt16
    /// The user; nil for the server's default user.
    package var user: String?
    package var password: String?
    package var database = 0

    init(parsing text: String) throws(Refusal) {
        guard let scheme = text.firstRange(of: "://") else {
            (host, port) = try Self.place(text[...], usualPort: nil)
            return
        }
        guard text[..<scheme.lowerBound] == "redis" else {
            throw Refusal(
                reason: text.hasPrefix("rediss")
                    ? "encrypted connections aren't possible; take the server's plain port, or a tunnel such as stunnel"
                    : "the address begins with redis://, or is host:port")
        }
        var rest = text[scheme.upperBound...]
        if let slash = rest.firstIndex(of: "/") {
            let number = rest[rest.index(after: slash)...]
            guard number.isEmpty || Int(number).map({ (0...16_383).contains($0) }) == true else {
                throw Refusal(reason: "the last / must be followed by the number of a database")
            }
            database = Int(number) ?? 0
            rest = rest[..<slash]
        }
        if let at = rest.lastIndex(of: "@") {
            let parts = rest[..<at].split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false)
            if parts.count == 2, !parts[0].isEmpty { user = Self.decoded(parts[0]) }
            if let last = parts.last, !last.isEmpty { password = Self.decoded(last) }
            rest = rest[rest.index(after: at)...]
        }
        (host, port) = try Self.place(rest, usualPort: Self.usualPort)
    }

    private static func place(_ text: Substring, usualPort: UInt16?) throws(Refusal) -> (String, UInt16) {
        if let colon = text.lastIndex(of: ":"), colon != text.startIndex, !text.hasSuffix("]") {
            if let port = UInt16(text[text.index(after: colon)...]), port > 0 { return (String(text[..<colon]), port) }
        } else if let usualPort, !text.isEmpty {
            return (String(text), usualPort)
        }
        throw Refusal(reason: "host:port is needed, the port from 1 to 65535")
    }

    /// Decodes percent escapes such as `%3A`.
    private static func decoded(_ text: Substring) -> String {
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

    func socket(_ passwords: ServerPasswords) throws(RuntimeError) -> SocketAddress {
        var address = try SocketAddress(parsing: "\(host):\(port)")
        let login = ServerLogin(user: user, password: password ?? passwords[description], database: database)
        if !login.commands.isEmpty { address.login = login }
        return address
    }

    /// The connection arguments for `redis-cli`, which reads the password from `REDISCLI_AUTH`.
    var clientArguments: String {
        "-h \(host.filter { $0 != "[" && $0 != "]" }) -p \(port)" + (user.map { " --user \($0)" } ?? "")
            + (database == 0 ? "" : " -n \(database)")
    }
}

extension ServerAddress: CustomStringConvertible {
    /// The address without its password, safe to store in plans and records.
    package var description: String {
        guard user != nil || database != 0 else { return "\(host):\(port)" }
        return "redis://" + (user.map { "\($0):@" } ?? "") + "\(host):\(port)" + (database == 0 ? "" : "/\(database)")
    }
}

/// The passwords of external servers, kept out of plans and records because those are written to disk.
package struct ServerPasswords: Sendable {
    private var byAddress: [String: String] = [:]
    /// The password for addresses that have none of their own.
    private let usual: String?

    /// Creates a store with an optional default password.
    package init(usual: String? = nil) { self.usual = usual }

    /// The password for an address without one.
    subscript(address: String) -> String? { byAddress[address] ?? usual }

    /// Strips the password from an address and stores it. Any other text is returned unchanged.
    package mutating func takePassword(from text: String) -> String {
        guard let address = try? ServerAddress(parsing: text), let password = address.password else { return text }
        byAddress[address.description] = password
        return address.description
    }
}
