/// How the addresses of a product are written.
package struct AddressRules: Sendable {
    /// The scheme for an address that has none and is more than `host:port`; nil for the Redis protocol.
    package let scheme: String?
    /// An address for error messages.
    package let example: String
    /// The variable in which the product's own client finds a password.
    package let passwordVariable: String
    /// Whether a text is in a form of the product that has none of its schemes.
    package let recognises: @Sendable (String) -> Bool
    /// The servers in a text. It throws an ``AddressRefusal``.
    package let read: @Sendable (String) throws -> [ServerURL]

    package init(
        scheme: String?, example: String, passwordVariable: String,
        recognises: @escaping @Sendable (String) -> Bool = { _ in false },
        read: @escaping @Sendable (String) throws -> [ServerURL]
    ) {
        (self.scheme, self.example, self.passwordVariable) = (scheme, example, passwordVariable)
        (self.recognises, self.read) = (recognises, read)
    }

    /// The rules of the Redis protocol, as `redis-cli` has them. They also serve systems that state none.
    package static let usual = AddressRules(
        scheme: nil, example: "127.0.0.1:6379, redis://127.0.0.1:6379/2", passwordVariable: "REDISCLI_AUTH",
        read: readUsual)

    /// The rules for a scheme whose system states none.
    package static let unstated = AddressRules(
        scheme: nil, example: "127.0.0.1:7000", passwordVariable: "the variable of the system's own client",
        read: readUsual)

    @Sendable private static func readUsual(_ text: String) throws -> [ServerURL] {
        try AddressText.servers(in: text) { address in
            // Independent servers of the Redis protocol each have their own login.
            try address.urls(lone: .secret, sharesLogin: ServerURL.isOwn(address.scheme)).map { url in
                guard url.scheme == nil else { return url }
                _ = try ServerAddress(url)
                let database = try url.redisDatabase()
                var url = url
                (url.path, url.options["db"]) = (database == 0 ? "" : "\(database)", nil)
                return url
            }
        }
    }
}
