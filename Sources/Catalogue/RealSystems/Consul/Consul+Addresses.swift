import Harness

extension Consul {
    /// Takes the token and the certificates from the address, or from the variables of `consul`.
    func servers(at urls: [ServerURL], _ request: DeploymentRequest) throws -> ConsulServers {
        let tls = try urls[0].tls(
            secureSchemes: ["consuls", "https"],
            variables: [
                "cacert": "CONSUL_CACERT", "cert": "CONSUL_CLIENT_CERT", "key": "CONSUL_CLIENT_KEY",
                "servername": "CONSUL_TLS_SERVER_NAME",
            ], isForced: ["true", "1"].contains(variable("CONSUL_HTTP_SSL") ?? ""))
        let token = urls[0].password ?? variable("CONSUL_HTTP_TOKEN")
        guard token?.utf8.allSatisfy({ (0x21..<0x7F).contains($0) }) != false else {
            throw DeploymentError("Consul's token has a space or a control character")
        }
        return ConsulServers(
            try urls.map { try $0.endpoint(usualPort: tls == nil ? 8500 : 8501, tls: tls) }, request.plan, token: token)
    }
}
