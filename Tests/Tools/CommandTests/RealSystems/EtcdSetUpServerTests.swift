import Records
import Testing
import Tier

@Suite("etcd with a learner or a proxy", .needs("etcd"), .slow, .takingTurns, .serialized, .timeLimit(.minutes(20)))
struct EtcdSetUpServerTests {
    private static let light = "--clients 4 --think 5ms --warm-up 0s --timeout 20s"

    @Test("a learner among the addresses gets no load", .enabled(if: Tier.isAll))
    func learner() async throws {
        try await OwnServers.with { own in
            let voter = try await own.etcd("voter")
            let (learner, peer) = (try own.port(), "http://127.0.0.1:\(try own.port())")
            let (url, client) = ("http://127.0.0.1:\(learner)", "etcdctl --command-timeout 60s --endpoints")
            try await own.start(
                """
                export $(\(client) 127.0.0.1:\(voter) member add learner --learner --peer-urls \(peer) | grep ^ETCD_ | tr -d '"')
                exec etcd --listen-client-urls \(url) --advertise-client-urls \(url) --listen-peer-urls \(peer) --unsafe-no-fsync
                """, until: "etcdctl --endpoints \(url) get mine --consistency s | grep -q kept")
            for system in ["etcd[reads=serializable] --key-count 4", "etcd-watch[watchers=3]"] {
                let line = "\(system) \(Self.light) --connect etcd://127.0.0.1:\(learner),127.0.0.1:\(voter)"
                let record = try await RealRun.showing(line).records[0]
                #expect(record.serverErrors == nil)
                #expect(record.serverSettings?.contains("learners get no load: 127.0.0.1:\(learner)") == true)
            }
            #expect(try await own.shell("\(client) 127.0.0.1:\(voter) get '' --prefix") == "mine\nkept")
        }
    }

    @Test("locks keep their leases alive through the gRPC proxy")
    func proxy() async throws {
        try await OwnServers.with { own in
            let (member, proxy) = (try await own.etcd("member"), "127.0.0.1:\(try own.port())")
            try await own.start(
                "exec etcd grpc-proxy start --endpoints 127.0.0.1:\(member) --listen-addr \(proxy) --data-dir proxy",
                until: "etcdctl --endpoints \(proxy) get mine")
            // The session lasts 8 s, so it is refreshed after 2 s.
            let line = "etcd-lock \(Self.light) --key-count 1 --hold 10ms --lease 6s --connect etcd://\(proxy)"
            let record = try await RealRun.showing(line, seconds: 8).records[0]
            #expect(record.serverErrors == nil && record.allOperations.errorCount == 0)
        }
    }
}
