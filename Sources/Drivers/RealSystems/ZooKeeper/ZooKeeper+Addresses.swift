import Deployments
import LoadGeneration

extension ZooKeeper {
    static let addressRules = AddressRules(
        scheme: "zookeeper", example: "zookeeper://10.0.0.1:2181,10.0.0.2:2181/chroot",
        passwordVariable: "ZOOKEEPER_PASSWORD",
        read: { text in try AddressText.servers(in: text) { try $0.urls(lone: .user).map { try $0.checked() } } })

    func servers(at urls: [ServerURL], _ request: DeploymentRequest) throws -> ZooKeeperServers {
        let url = try urls.common()
        let password = url.password ?? variable("ZOOKEEPER_PASSWORD") ?? ""
        KnownSecrets.add([password], of: url)
        return ZooKeeperServers(
            try urls.endpoints(usualPort: 2181, secureSchemes: ["zookeepers"]), request.plan, chroot: url.path,
            login: url.user.map { "\($0):\(password)" })
    }
}
