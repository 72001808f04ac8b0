import Harness
import LoopbackRuntime

extension Redis {
    func servers(at urls: [ServerURL], _ request: DeploymentRequest) throws -> RedisNodes {
        var first = urls[0]
        guard let database = Int(first.options.removeValue(forKey: "db") ?? (first.path.isEmpty ? "0" : first.path))
        else {
            throw ScenarioError(
                "the last / must be followed by the number of a database", at: .commandLine("--connect"))
        }
        let tls = try first.tls(secureSchemes: Self.schemes)
        return RedisNodes(
            try urls.map { try $0.endpoint(usualPort: 6379, tls: tls) }, request.plan, mode: mode, name: primaryName,
            login: ServerLogin(
                user: first.user, password: first.password ?? variable("REDISCLI_AUTH"), database: database),
            allowsEviction: request.allowsEviction)
    }
}
