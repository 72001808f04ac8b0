import Deployments
import LoadGeneration
import Records
import UserText

extension Consul {
    static let addressRules = AddressRules(
        scheme: "consul", example: "consul://127.0.0.1:8500", passwordVariable: "CONSUL_HTTP_TOKEN",
        read: { text in try AddressText.servers(in: text) { try $0.urls(lone: .secret).map { try $0.checked() } } })

    /// Takes the token and the certificates from the address, or from the variables of `consul`.
    func servers(at urls: [ServerURL], _ request: DeploymentRequest) throws -> ConsulServers {
        let url = try urls.common()
        let token = try url.password ?? Self.tokenOfFile() ?? variable("CONSUL_HTTP_TOKEN")
        KnownSecrets.add([token], of: url)
        guard token?.utf8.allSatisfy({ (0x21..<0x7F).contains($0) }) != false else {
            throw DeploymentError("Consul's token has a space or a control character")
        }
        let endpoints = try urls.endpoints(
            usualPort: 8500, securePort: 8501, secureSchemes: ["consuls", "https"],
            usual: [
                "cacert": variable("CONSUL_CACERT"), "capath": variable("CONSUL_CAPATH"),
                "cert": variable("CONSUL_CLIENT_CERT"), "key": variable("CONSUL_CLIENT_KEY"),
                "servername": variable("CONSUL_TLS_SERVER_NAME"),
                "insecure": try Self.truth(of: "CONSUL_HTTP_SSL_VERIFY") == false ? "on" : nil,
            ], wantsTLS: try Self.truth(of: "CONSUL_HTTP_SSL"))
        return ConsulServers(endpoints, request.plan, token: token)
    }

    /// The token in the file that a variable names; nil without the variable, or if the file is empty.
    private static func tokenOfFile() throws -> String? {
        guard let path = variable("CONSUL_HTTP_TOKEN_FILE") else { return nil }
        do {
            let token = try TextFile.text(of: expandingHome(path), limit: .key).trimmed
            return token.isEmpty ? nil : token
        } catch {
            throw DeploymentError("CONSUL_HTTP_TOKEN_FILE: \(error)")
        }
    }

    /// A variable's value as Go reads a Boolean; nil if it isn't set.
    private static func truth(of name: String) throws -> Bool? {
        switch variable(name)?.lowercased() {
        case nil: return nil
        case "1", "t", "true": return true
        case "0", "f", "false": return false
        default: throw DeploymentError("\(name) must be true or false")
        }
    }
}
