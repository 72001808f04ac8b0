import Deployments
import LoadGeneration

extension Redis {
    /// The rules of the schemes with TLS. The harness reads the other forms, which any server of the protocol has.
    static let addressRules = AddressRules(
        scheme: nil, example: "rediss://127.0.0.1:6379/2?cacert=ca.pem", passwordVariable: "REDISCLI_AUTH",
        read: { text in
            try AddressText.servers(in: text) { address in
                try address.urls(lone: .secret).map { url in
                    _ = try url.redisDatabase()
                    return try url.checked(allowing: ServerAddress.optionNames)
                }
            }
        })

    func servers(at urls: [ServerURL], _ request: DeploymentRequest) throws -> RedisNodes {
        let url = try urls.common()
        let logins = try request.passwords.logins(at: url)
        KnownSecrets.add([logins.data.password, logins.sentinel?.password], of: url)
        return RedisNodes(
            try urls.endpoints(usualPort: ServerAddress.usualPort, secureSchemes: Self.schemes), request.plan,
            mode: mode, name: primaryName, login: logins.data, sentinelLogin: logins.sentinel,
            allowsEviction: request.allowsEviction)
    }
}
