import Harness

extension ZooKeeper {
    func servers(at urls: [ServerURL], _ request: DeploymentRequest) throws -> ZooKeeperServers {
        let tls = try urls[0].tls(secureSchemes: ["zookeepers"])
        let password = urls[0].password ?? variable("ZOOKEEPER_PASSWORD") ?? ""
        return ZooKeeperServers(
            try urls.map { try $0.endpoint(usualPort: 2181, tls: tls) }, request.plan, chroot: urls[0].path,
            login: urls[0].user.map { "\($0):\(password)" })
    }
}
