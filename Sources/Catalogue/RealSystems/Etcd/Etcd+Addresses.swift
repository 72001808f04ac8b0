import Harness

extension Etcd {
    /// Takes the login and the certificates from the address, or from the variables of `etcdctl`.
    func servers(at urls: [ServerURL], _ request: DeploymentRequest) throws -> EtcdServers {
        try Library.nghttp2.require()
        let tls = try urls[0].tls(
            secureSchemes: ["etcds", "https"],
            variables: [
                "cacert": "ETCDCTL_CACERT", "cert": "ETCDCTL_CERT", "key": "ETCDCTL_KEY",
                "insecure": "ETCDCTL_INSECURE_SKIP_TLS_VERIFY",
            ])
        let usual = variable("ETCDCTL_USER")?.split(separator: ":", maxSplits: 1).map(String.init) ?? []
        let password = urls[0].password ?? variable("ETCDCTL_PASSWORD") ?? usual.dropFirst().first
        return EtcdServers(
            try urls.map { try $0.endpoint(usualPort: 2379, tls: tls) }, request.plan,
            login: (urls[0].user ?? usual.first).map { ($0, password ?? "") })
    }
}
