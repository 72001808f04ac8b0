import Deployments
import InputFiles
import LoopbackRuntime

extension ServerURL {
    /// Where the server is. A name is looked up now, and stands for its first address.
    func endpoint(usualPort: UInt16, tls: TLSContext?) throws -> Endpoint {
        guard !isSocket else { return Endpoint(address: SocketAddress(path: host), host: host, tls: tls) }
        let name = host.isEmpty ? "localhost" : host
        do {
            return Endpoint(
                address: try SocketAddress.resolving(name, port: port ?? usualPort)[0], host: name, tls: tls)
        } catch {
            throw DeploymentError("\(self): \(error)")
        }
    }

    /// The address, if it has no options but those of TLS and `more`.
    func checked(allowing more: [String] = []) throws(AddressRefusal) -> ServerURL {
        let names = more + TLSContext.optionNames
        guard let unknown = options.keys.sorted().first(where: { !names.contains($0) }) else { return self }
        // After an ampersand in a password, the rest looks like an option.
        let name = secrets.isEmpty ? "option '\(unknown)'" : "such option"
        throw AddressRefusal("an address has no \(name); it has \(names.joined(separator: ", "))")
    }
}

extension [ServerURL] {
    /// The first address with the login, the path and the options that any has. The servers of a cluster share those.
    func common() throws(ScenarioError) -> ServerURL {
        let users = Set(compactMap(\.user))
        let passwords = Set(compactMap(\.password))
        let paths = Set(map(\.path)).subtracting([""])
        guard users.count <= 1, passwords.count <= 1, paths.count <= 1 else {
            throw ScenarioError(
                "the addresses are the servers of one cluster, so they need one login and one path",
                at: .commandLine("--connect"))
        }
        var url = self[0]
        (url.user, url.password, url.path) = (users.first, passwords.first, paths.first ?? "")
        for other in self { url.options.merge(other.options) { first, _ in first } }
        return url
    }

    /// Where the servers are, with certificates if the scheme or an option asks for TLS.
    ///
    /// - Parameters:
    ///   - usual: the options of TLS that the system's own client finds in its variables.
    ///   - wantsTLS: whether a variable asks for TLS or rules it out; nil if none does.
    func endpoints(
        usualPort: UInt16, securePort: UInt16? = nil, secureSchemes: [String], usual: [String: String?] = [:],
        wantsTLS: Bool? = nil
    ) throws -> [Endpoint] {
        let shared = try common().options.filter { TLSContext.optionNames.contains($0.key) }
        let all = shared.merging(usual.compactMapValues { $0 }) { own, _ in own }
        let scheme = self[0].scheme
        // A certificate in the environment implies TLS, unless `http://` or a variable says that there is none.
        let isImplied = scheme != "http" && ["cacert", "capath", "cert"].contains { all[$0] != nil }
        guard secureSchemes.contains(where: { $0 == scheme }) || !shared.isEmpty || wantsTLS ?? isImplied else {
            return try map { try $0.endpoint(usualPort: usualPort, tls: nil) }
        }
        var contexts: [[String: String]: TLSContext] = [:]
        return try map { url in
            let options = all.merging(url.options) { _, own in own }
            let context = try contexts[options] ?? TLSContext(options)
            contexts[options] = context
            return try url.endpoint(usualPort: securePort ?? usualPort, tls: context)
        }
    }
}

/// A path with the home folder in place of `~`, which a shell doesn't expand within an address.
func expandingHome(_ path: String) -> String {
    guard path.hasPrefix("~/"), let home = variable("HOME") else { return path }
    return home + path.dropFirst()
}
