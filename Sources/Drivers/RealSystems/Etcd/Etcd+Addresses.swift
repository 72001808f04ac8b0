import Deployments
import LoadGeneration

extension Etcd {
    static let addressRules = AddressRules(
        scheme: "etcd", example: "etcd://10.0.0.1:2379,10.0.0.2:2379", passwordVariable: "ETCDCTL_PASSWORD",
        read: { text in
            try AddressText.servers(in: text) { address in
                if address.login.count == 1, let user = usualLogin.first, user != address.login[0] {
                    throw AddressRefusal(
                        "ETCDCTL_USER names another user, so the login may be a user or a password; put a colon after "
                            + "a user, or before a password")
                }
                return try address.urls(lone: .user).map { try $0.checked() }
            }
        })

    /// The user of `etcdctl`, and the password if it follows a colon.
    private static var usualLogin: [String] {
        variable("ETCDCTL_USER")?.split(separator: ":", maxSplits: 1).map(String.init) ?? []
    }

    /// Takes the login and the certificates from the address, or from the variables of `etcdctl`.
    func servers(at urls: [ServerURL], _ request: DeploymentRequest) throws -> EtcdServers {
        try Library.nghttp2.require()
        let url = try urls.common()
        let password = url.password ?? variable("ETCDCTL_PASSWORD") ?? Self.usualLogin.dropFirst().first
        KnownSecrets.add([password], of: url)
        let endpoints = try urls.endpoints(
            usualPort: 2379, secureSchemes: ["etcds", "https"],
            usual: [
                "cacert": variable("ETCDCTL_CACERT"), "cert": variable("ETCDCTL_CERT"), "key": variable("ETCDCTL_KEY"),
                "insecure": variable("ETCDCTL_INSECURE_SKIP_TLS_VERIFY"),
            ])
        return EtcdServers(
            endpoints, request.plan, login: (url.user ?? Self.usualLogin.first).map { ($0, password ?? "") })
    }
}
