import Glibc
import InputFiles
import LoadGeneration
import LoopbackRuntime

/// The secrets of external servers, kept out of plans and records because those are written to disk.
package struct ServerPasswords: Sendable, Codable {
    /// The variable with the password of Sentinels, if it isn't that of their primary.
    package static let sentinelVariable = KnownSecrets.sentinelVariable

    /// The ``ServerURL/secrets`` of each stored address.
    private var byAddress: [String: [String: String]] = [:]
    /// The password for addresses of the Redis protocol that have none of their own.
    private let usual: String?
    private let sentinel: String?

    /// Creates a store with optional default passwords.
    package init(usual: String? = nil, sentinel: String? = nil) { (self.usual, self.sentinel) = (usual, sentinel) }

    /// A store whose default is the password that `redis-cli` would use.
    package static var ofEnvironment: ServerPasswords {
        let variable = { (name: String) in getenv(name).flatMap { $0.pointee == 0 ? nil : String(cString: $0) } }
        return ServerPasswords(usual: variable("REDISCLI_AUTH"), sentinel: variable(sentinelVariable))
    }

    /// Keeps the secrets of an address, and returns the address as plans store it.
    package mutating func take(from url: ServerURL) throws(AddressRefusal) -> String {
        let address = try url.stored()
        if !url.secrets.isEmpty { byAddress[address] = url.secrets }
        return address
    }

    /// A plan's address with its own secrets.
    func url(of text: String) throws -> ServerURL {
        var url = try ServerURL(parsing: text)
        url.secrets = byAddress[text] ?? [:]
        KnownSecrets.add(Array(url.secrets.values), of: url)
        return url
    }

    /// The logins at an address of the Redis protocol.
    ///
    /// - Returns: the login for the data, and that for Sentinels if they have their own. The address is then a Sentinel's.
    package func logins(at url: ServerURL) throws(AddressRefusal) -> (data: ServerLogin, sentinel: ServerLogin?) {
        let data = ServerLogin(user: url.user, password: url.password ?? usual, database: try url.redisDatabase())
        let (user, password) = (url.options["sentinel_username"], url.options["sentinel_password"] ?? sentinel)
        guard user != nil || password != nil else { return (data, nil) }
        return (data, ServerLogin(user: user, password: password == "" ? nil : password))
    }

    /// The sockets that a plan's address stands for, with their login.
    package func sockets(of text: String) throws -> [SocketAddress] {
        do {
            let url = try url(of: text)
            let logins = try logins(at: url)
            return try ServerAddress(url).sockets(with: logins.sentinel ?? logins.data)
        } catch {
            throw ScenarioError("'\(text)' isn't an address: \(error)", at: .commandLine("--connect"))
        }
    }
}
