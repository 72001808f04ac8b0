import LoopbackRuntime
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
    /// The text after the host, without the first slash: a database, or a root node.
    public var path = ""
    /// The options after the question mark.
    public var options: [String: String] = [:]

    /// An address without a scheme.
    public init(host: String, port: UInt16?) { (self.host, self.port) = (host, port) }

    /// Reads one address in the form in which plans store it.
    package init(parsing text: String) throws {
        let all = try AddressRules.usual.read(text)
        guard all.count == 1 else { throw AddressRefusal("one address is needed, not a list") }
        self = all[0]
    }

    package static let badSocket = AddressRefusal(
        "the path of a Unix socket has 1 to \(SocketAddress.longestPath) bytes")

    /// Whether a scheme is followed by the path of a Unix socket.
    static func isLocal(_ scheme: String?) -> Bool { ["unix", "redis+unix", "redis-socket"].contains(scheme) }

    /// Whether a scheme is an outside system's own, which ``ServerAddress`` doesn't take.
    package static func isOwn(_ scheme: String?) -> Bool {
        scheme.map(redisSchemes.contains) == false && !isLocal(scheme)
    }

    /// Whether a text has a scheme that ``ServerAddress`` doesn't take.
    package static func isNeeded(for text: String) -> Bool { isOwn(AddressText.scheme(of: text.trimmed).name) }

    /// Whether the host is the path of a Unix socket.
    package var isSocket: Bool { Self.isPath(host[...]) }

    static func isPath(_ text: Substring) -> Bool { text.hasPrefix("/") || text.hasPrefix("./") }

    /// Takes options, of which some stand for other parts of an address.
    mutating func take(_ given: [AddressText.Option]) throws(AddressRefusal) {
        for (name, typed) in given {
            let value = AddressText.decoded(typed)
            switch name {
            case "user", "username": user = value.isEmpty ? nil : value
            case "password", "token": password = value.isEmpty ? nil : value
            case "host" where scheme != nil && host.isEmpty && Self.isPath(value[...]): host = value
            default: options[name] = value
            }
        }
        guard isSocket else { return }
        guard host.utf8.count <= SocketAddress.longestPath, !host.utf8.contains(0) else { throw Self.badSocket }
        if scheme != nil, let number = options["port"].flatMap({ UInt16($0) }) {
            (port, options["port"]) = (number, nil)
        }
    }

    private static func isSecret(option name: String) -> Bool {
        name.contains("password") || name.contains("secret") || name.hasPrefix("scram_")
    }

    /// Refuses an address that would show a secret because of a typing error.
    package func checkShownParts() throws(AddressRefusal) {
        let marks = ["password=", "pwd=", "token=", "-----begin"]
        for part in [user ?? "", host, path] + options.filter({ !Self.isSecret(option: $0.key) }).values {
            guard marks.contains(where: { part.lowercased().contains($0) }) || Credentials.areIn(address: part) else {
                continue
            }
            throw AddressRefusal(
                "a password has become part of another value; look for an empty value or a wrong separator before it")
        }
    }

    /// The password under the name `password`, and the options that are secret too.
    package var secrets: [String: String] {
        get {
            var all = options.filter { Self.isSecret(option: $0.key) }
            all["password"] = password
            return all
        }
        set {
            options = options.filter { !Self.isSecret(option: $0.key) }.merging(newValue) { $1 }
            password = options.removeValue(forKey: "password")
        }
    }
}

extension ServerURL: CustomStringConvertible {
    /// The address without its secrets, safe to store in plans and records.
    public var description: String {
        func encoded(_ path: String) -> String {
            path.split(separator: "/", omittingEmptySubsequences: false).map { AddressText.encoded(String($0)) }
                .joined(separator: "/")
        }
        var shown = options.filter { !Self.isSecret(option: $0.key) }
        var place = (host.contains(":") ? "[\(host)]" : host) + (port.map { ":\($0)" } ?? "")
        if isSocket, scheme != nil { (place, shown["host"], shown["port"]) = ("", host, port.map { "\($0)" }) }
        let login = user.map { "\(AddressText.encoded($0)):@" } ?? ""
        let query = shown.sorted { $0.key < $1.key }.map { "\(AddressText.encoded($0))=\(encoded($1))" }
        return (scheme.map { "\($0)://" } ?? "") + login + place + (path.isEmpty ? "" : "/\(encoded(path))")
            + (query.isEmpty ? "" : "?" + query.joined(separator: "&"))
    }

    /// The address as plans store it. Without a scheme, it has the form of the Redis protocol.
    package func stored() throws(AddressRefusal) -> String {
        scheme == nil ? try ServerAddress(self).description : description
    }
}
