import Harness
import LoopbackRuntime

extension ServerURL {
    /// Where the server is. A name is looked up now, and stands for its first address.
    func endpoint(usualPort: UInt16, tls: TLSContext?) throws -> Endpoint {
        guard host.first != "/" else { return Endpoint(address: SocketAddress(path: host), host: host, tls: tls) }
        let name = host.isEmpty ? "localhost" : host
        do {
            return Endpoint(
                address: try SocketAddress.resolving(name, port: port ?? usualPort)[0], host: name, tls: tls)
        } catch {
            throw DeploymentError("\(self): \(error)")
        }
    }

    /// The certificates, if the scheme or an option asks for TLS.
    ///
    /// - Parameter variables: for each option, the variable in which the system's own client finds it.
    func tls(secureSchemes: [String], variables: [String: String] = [:], isForced: Bool = false) throws -> TLSContext? {
        if let unknown = options.keys.sorted().first(where: { !TLSContext.optionNames.contains($0) }) {
            throw ScenarioError(
                "an address has no option '\(unknown)'; it has \(TLSContext.optionNames.joined(separator: ", "))",
                at: .commandLine("--connect"))
        }
        let all = options.merging(variables.compactMapValues(variable)) { own, _ in own }
        let isAsked = isForced || secureSchemes.contains { $0 == scheme } || !options.isEmpty
        // Only `http://` says that there is no TLS. Otherwise a certificate in the environment implies it.
        guard isAsked || (scheme != "http" && (all["cacert"] != nil || all["cert"] != nil)) else { return nil }
        return try TLSContext(all)
    }
}
