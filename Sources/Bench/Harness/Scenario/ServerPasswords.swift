import Glibc
import LoopbackRuntime

/// The passwords of external servers, kept out of plans and records because those are written to disk.
package struct ServerPasswords: Sendable, Codable {
    private var byAddress: [String: String] = [:]
    /// The password for addresses that have none of their own.
    private let usual: String?

    /// Creates a store with an optional default password.
    package init(usual: String? = nil) { self.usual = usual }

    /// A store whose default is the password that `redis-cli` would use.
    package static var ofEnvironment: ServerPasswords {
        ServerPasswords(usual: getenv("REDISCLI_AUTH").map { String(cString: $0) })
    }

    /// The password for an address without one.
    subscript(address: String) -> String? { byAddress[address] ?? usual }

    /// The sockets that a plan's address stands for, with their login.
    func sockets(of text: String) throws -> [SocketAddress] {
        let address = try ServerAddress(parsing: text)
        do {
            return try address.sockets(self)
        } catch {
            throw ScenarioError("'\(text)' isn't an address: \(error)", at: .commandLine("--connect"))
        }
    }

    /// Strips the password from an address and stores it. Any other text is returned unchanged.
    package mutating func takePassword(from text: String) -> String {
        guard case (let address, let password?)? = try? ServerURL.stored(text) else { return text }
        byAddress[address] = password
        return address
    }

    /// A plan's address with its own password. The default one is only for the Redis protocol.
    func url(of text: String) throws(ServerAddress.Refusal) -> ServerURL {
        var url = try ServerURL(parsing: text)
        url.password = byAddress[text]
        return url
    }

    /// The addresses of a list with commas, without their passwords, which are stored.
    package mutating func takePasswords(fromList text: String) -> [String] {
        ServerAddress.list(text).map { takePassword(from: $0) }
    }
}
