import Deployments
import LoadGeneration
import LoopbackRuntime

extension PostgreSQL {
    static let addressRules = AddressRules(
        scheme: "postgresql", example: "postgresql://10.0.0.1:5432/shop", passwordVariable: "PGPASSWORD",
        recognises: { ConnectionString.recognises($0) }, read: { try ConnectionString.servers(in: $0) })

    /// The parameters of libpq that name files.
    private static let files = ["sslcert", "sslkey", "sslrootcert", "sslcrl", "sslcrldir", "passfile"]

    /// Hands each address to libpq, which also reads `PGPASSWORD`, `~/.pgpass` and its other variables.
    func servers(at urls: [ServerURL], _ request: DeploymentRequest) throws -> PostgreSQLServers {
        try Library.libPQ.require()
        KnownSecrets.add([variable("PGPASSWORD")], of: urls[0])
        let endpoints = try urls.map { url in
            var place = url
            place.host = url.options["hostaddr"] ?? url.host
            return try place.endpoint(usualPort: 5432, tls: nil)
        }
        let parameters = zip(urls, endpoints).map { url, endpoint in
            var parameters = ConnectionString.parameters(of: url)
            // With the address, libpq needn't block to look the name up.
            if !url.host.isEmpty, !url.isSocket { parameters["hostaddr"] = endpoint.address.host }
            for name in Self.files { parameters[name] = parameters[name].map(expandingHome) }
            return parameters
        }
        return PostgreSQLServers(endpoints, parameters, request.plan, schema: schema, allowance: allowance)
    }
}
