import Harness

extension PostgreSQL {
    /// Hands the address to libpq, which also reads `PGPASSWORD`, `~/.pgpass` and its other variables.
    func servers(at urls: [ServerURL], _ request: DeploymentRequest) throws -> PostgreSQLServers {
        try Library.libPQ.require()
        let endpoints = try urls.map { try $0.endpoint(usualPort: 5432, tls: nil) }
        let parameters = zip(urls, endpoints).map { url, endpoint in
            let isNamed = !url.host.isEmpty && url.host.first != "/"
            let own = [
                // With the address, libpq needn't block to look the name up.
                "host": url.host, "hostaddr": isNamed ? endpoint.address.host : nil, "port": url.port.map { "\($0)" },
                "user": url.user, "password": url.password, "dbname": url.path,
            ]
            return url.options.merging(own.compactMapValues { $0?.isEmpty == false ? $0 : nil }) { option, _ in option }
        }
        return PostgreSQLServers(endpoints, parameters, request.plan, schema: schema)
    }
}
