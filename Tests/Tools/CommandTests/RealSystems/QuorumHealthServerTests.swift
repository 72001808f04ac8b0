import Foundation
import Testing
import Tier

@Suite(
    "doctor on etcd, ZooKeeper and Consul", .needs("etcd", "zookeeper"), .slow, .takingTurns, .serialized,
    .timeLimit(.minutes(20)))
struct QuorumHealthServerTests {
    /// The long timeouts keep a member that is cut off a follower.
    private static let systems =
        ["etcd[election-ms=3000]", "zookeeper[tick-ms=60000,jvm-warm-up-s=0]"] + (RealRun.hasConsul ? ["consul"] : [])

    @Test(
        "a member that lags, one that is down, and a lost quorum are named",
        arguments: Tier.isAll ? systems : [systems[0]])
    func members(system: String) async throws {
        try await OwnServers.with { own in
            let members = try await own.cluster(system, fault: "partition follower|rest")
            let scheme = system.prefix { $0 != "[" }
            let address =
                "\(scheme)://" + members.map { "127.0.0.1:\($0.port)" }.joined(separator: ",") + " --read-only"
            let cut = try await Health.of(address).expect("failover", "warning", "next failure")
            // Consul's agent shows its position only while it knows a leader.
            if scheme == "consul" {
                cut.expect("members", "warning", "knows no leader")
            } else {
                cut.expect("lag", "warning", "lags behind")
            }
            let events = try await own.shell("cat events")
            let lagging = try #require(events.firstMatch(of: /partition (\d)/).flatMap { Int($0.1) })
            kill(members[lagging].process, SIGKILL)
            try await Health.of(address).expect("members", "warning", "is down").expect(
                "failover", "warning", "next failure")
            kill(members[(lagging + 1) % 3].process, SIGKILL)
            try await Health.of(address).expect("members", "failure", "no quorum")
        }
    }

    @Test("etcd without syncs, behind a slow link, and nearly full")
    func etcd() async throws {
        try await OwnServers.with { own in
            let port = try await own.etcd("alone", flags: "--quota-backend-bytes 10000000")
            let (address, client) = (
                "etcd://127.0.0.1:\(port)", "etcdctl --command-timeout 60s --endpoints 127.0.0.1:\(port)"
            )
            let state = { try await own.shell("\(client) get '' --prefix -w json") }
            let before = try await state()
            try await Health.of("etcd://127.0.0.1:\(try await own.slowLink(to: port)) --read-only")
                .expect("latency", "warning", "is slow").expect("sync", "warning", "doesn't sync").expect(
                    "space", "ok", "no alarm")
            #expect(try await state() == before, "not even the revision has changed")
            try await own.shell(
                "for key in $(seq 12); do head -c 1000000 /dev/zero | \(client) put big$key || break; done")
            try await Health.of(address).expect("space", "failure", "NOSPACE").expect("answers", "unknown", "no load")
        }
    }

    @Test("ZooKeeper without syncs, behind a slow link, and near a quota", .enabled(if: Tier.isAll))
    func zooKeeper() async throws {
        try await OwnServers.with { own in
            let port = try await own.zooKeeper("alone", settings: "4lw.commands.whitelist=srvr,mntr")
            try await own.shell(
                "printf '%s\\n' 'create /shop' 'create /shop/a' 'setquota -n 2 /shop' quit | java -cp "
                    + "/usr/share/java/zookeeper.jar:/usr/share/java/commons-cli.jar org.apache.zookeeper.ZooKeeperMain "
                    + "-server 127.0.0.1:\(port)")
            try await Health.of("zookeeper://127.0.0.1:\(port)").expect("answers", "ok", "sequential")
                .expect("sync", "warning", "doesn't sync").expect("space", "warning", "/shop is nearly full")
            try await Health.of("zookeeper://127.0.0.1:\(try await own.slowLink(to: port)) --read-only")
                .expect("latency", "warning", "is slow")
        }
    }

    @Test(
        "Consul in memory, behind a slow link, and without a token", .enabled(if: Tier.isAll),
        .enabled(if: RealRun.hasConsul, "consul isn't installed"))
    func consul() async throws {
        try await OwnServers.with { own in
            let port = try await own.consul("alone")
            try await Health.of("consul://sesame@127.0.0.1:\(try await own.slowLink(to: port)) --read-only")
                .expect("latency", "warning", "is slow").expect("sync", "warning", "doesn't sync")
            try await Health.of("consul://127.0.0.1:\(port)").expect("sync", "unknown", "").expect(
                "answers", "unknown", "Permission denied")
        }
    }

    @Test("a server that answers wrongly fails the check")
    func splitBrain() async throws {
        try await OwnServers.with { own in
            let split = try await own.splitBrain(try await own.etcd("first"), try await own.etcd("second"), honest: 0)
            try await Health.of("etcd://127.0.0.1:\(split)").expect("answers", "failure", "not linearizable")
        }
    }
}
