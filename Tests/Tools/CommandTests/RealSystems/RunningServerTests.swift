import Foundation
import Records
import Testing
import Tier

@Suite(
    "Real systems that run already", .needs("redis-server", "etcd", "zookeeper", "postgresql"), .slow, .takingTurns,
    .serialized,
    .timeLimit(.minutes(20)))
struct RunningServerTests {
    private static let light = "--clients 4 --think 5ms --warm-up 0s --timeout 20s"
    private static let store = "\(light) --key-count 4 --mix get=2,put=1,cas=1"
    private static let locks = "\(light) --key-count 1 --hold 10ms"

    private func expectRefusal(_ line: String, _ message: String, _ own: OwnServers) async throws {
        try await RealRun("\(line) --duration 1s", in: own.folder).result.expect(status: 69, error: message)
    }

    /// Expects a violation with the default load.
    private func expectCaught(_ line: String) async throws {
        try await RealRun.showing("\(line) --warm-up 0s") { $0.verdict.isViolated }
    }

    @Test(
        "etcd takes TLS and a login, keeps its data and its quota, and is caught with a split brain",
        .enabled(if: Tier.isAll))
    func etcd() async throws {
        try await OwnServers.with { own in
            for name in ["right", "wrong"] { try await own.makeCertificate(name) }
            let files = "--cacert right.pem --cert right.pem --key right.key"
            let port = try await own.etcd(
                "secure", scheme: "https",
                flags: "--cert-file right.pem --key-file right.key --trusted-ca-file right.pem --client-cert-auth "
                    + "--quota-backend-bytes 20000000 --bcrypt-cost 4", client: files)
            let client =
                "etcdctl --command-timeout 60s --dial-timeout 60s --endpoints https://127.0.0.1:\(port) \(files)"
            try await own.shell(
                "\(client) user add root:sesame && \(client) user grant-role root root && \(client) auth enable")
            let address = { (password: String, authority: String) in
                "--connect etcds://root:\(password)@127.0.0.1:\(port)?cacert=\(authority).pem&cert=right.pem&key=right.key"
            }
            let right = address("sesame", "right")
            for load in ["etcd \(Self.store)", "etcd-lock \(Self.locks)", "etcd-watch[watchers=3] \(Self.light)"] {
                try await RealRun.showing("\(load) \(right)", in: own.folder)
            }
            try await expectRefusal(address("other", "right"), "it refuses the login", own)
            try await expectRefusal(address("sesame", "wrong"), "certificate isn't accepted", own)
            try await expectRefusal("--connect etcd://127.0.0.1:\(port)", "may need TLS", own)
            try await expectRefusal("\(right) --value-size 100k", "half of what is free of etcd's quota", own)
            #expect(try await own.shell("\(client) --user root:sesame get '' --prefix") == "mine\nkept")
            #expect(try await own.shell("\(client) --user root:sesame alarm list") == "")

            let (first, second) = (try await own.etcd("first"), try await own.etcd("second"))
            try await expectRefusal(
                "--connect etcd://127.0.0.1:\(first),127.0.0.1:\(second)", "different clusters", own)
            try await expectRefusal("--connect consul://127.0.0.1:\(first)", "doesn't serve Consul's API", own)
            let split = try await own.splitBrain(first, second, honest: 0)
            for system in ["etcd", "etcd-lock"] { try await expectCaught("\(system) --connect 127.0.0.1:\(split)") }
        }
    }

    @Test("ZooKeeper serves data, locks and watches, and is left with the nodes that it had")
    func zooKeeper() async throws {
        try await OwnServers.with { own in
            let port = try await own.zooKeeper("alone")
            let before = try await own.shell(OwnServers.nodeCount(port))
            let address = "--connect zookeeper://ann:sesame@127.0.0.1:\(port)"
            for load in [
                "zookeeper[reads=sync] \(Self.store)", "zookeeper-lock \(Self.locks)",
                "zookeeper-watch[watchers=3] \(Self.light)",
            ] { try await RealRun.showing("\(load) \(address)") }
            try await expectRefusal("\(address)/none", "lacks the parent of /none/", own)
            #expect(try await own.shell(OwnServers.nodeCount(port)) == before)
        }
    }

    @Test(
        "Consul takes a token, keeps its data, and is caught with a split brain",
        .enabled(if: RealRun.hasConsul, "consul isn't installed"))
    func consul() async throws {
        try await OwnServers.with { own in
            let (first, second) = (try await own.consul("first"), try await own.consul("second"))
            for load in ["consul \(Self.store)", "consul-lock \(Self.locks)"] {
                try await RealRun.showing(
                    "\(load) --connect 127.0.0.1:\(first)", environment: ["CONSUL_HTTP_TOKEN": "sesame"])
            }
            #expect(
                try await own.shell("consul kv get -http-addr 127.0.0.1:\(first) -token sesame -recurse") == "mine:kept"
            )
            try await expectRefusal("--connect consul://127.0.0.1:\(first)", "Permission denied", own)
            try await expectRefusal(
                "--connect consul://sesame@127.0.0.1:\(first),127.0.0.1:\(second)", "different clusters", own)
            try await expectRefusal("--connect etcd://127.0.0.1:\(first)", "it doesn't speak gRPC", own)
            let split = try await own.splitBrain(first, second, honest: 3)
            try await expectCaught("--connect consul://sesame@127.0.0.1:\(split)")
        }
    }

    @Test(
        "PostgreSQL takes a password, keeps its tables and connections, and is caught when it drops writes or locks nothing"
    )
    func postgres() async throws {
        try await OwnServers.with { own in
            let port = try await own.postgres("data")
            let (psql, address) = (
                OwnServers.psql(port), "--connect postgresql://ann:sesame@127.0.0.1:\(port)/postgres"
            )
            for load in ["postgresql \(Self.store)", "postgresql-lock \(Self.locks)"] {
                try await RealRun.showing("\(load) \(address)")
            }
            #expect(
                try await own.shell("\(psql) \"SELECT tablename FROM pg_tables WHERE schemaname = 'public'\"") == "mine"
            )
            try await expectRefusal(address.replacing("sesame", with: "other"), "password authentication failed", own)
            try await expectRefusal("\(address) --clients 200", "free, and the load needs 200", own)
            try await expectRefusal(
                "postgresql-2pc \(address) \(address.replacing("127.0.0.1", with: "localhost"))",
                "0 of max_prepared_transactions free", own)

            let lies = """
                CREATE FUNCTION pg_advisory_lock(int, int) RETURNS void LANGUAGE sql AS 'SELECT';
                ALTER ROLE ann SET search_path = public, pg_catalog;
                CREATE FUNCTION forget() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN CASE WHEN random() < 0.1 THEN OLD ELSE NEW END; END';
                CREATE FUNCTION plant() RETURNS event_trigger LANGUAGE plpgsql AS $$ BEGIN EXECUTE (
                    SELECT format('CREATE TRIGGER lie BEFORE UPDATE ON %s FOR EACH ROW EXECUTE FUNCTION forget()', object_identity)
                    FROM pg_event_trigger_ddl_commands() WHERE object_type = 'table'); END $$;
                CREATE EVENT TRIGGER plant ON ddl_command_end WHEN TAG IN ('CREATE TABLE') EXECUTE FUNCTION plant();
                """
            try lies.write(to: own.folder.appendingPathComponent("lies.sql"), atomically: true, encoding: .utf8)
            try await own.shell("\(psql) \"$(cat lies.sql)\"")
            for system in ["postgresql[event-triggers=on]", "postgresql-lock"] {
                try await expectCaught("\(system) \(address)")
            }
        }
    }

    @Test(
        "a Redis Cluster is found from one address over TLS, and its clients follow slots that move",
        .enabled(if: Tier.isAll))
    func redisCluster() async throws {
        try await OwnServers.with { own in
            try await own.makeCertificate("right")
            let client = "REDISCLI_AUTH=sesame redis-cli --tls --cacert right.pem"
            var ports: [UInt16] = []
            for _ in 0..<3 {
                let port = try own.port()
                ports.append(port)
                try await own.start(
                    "exec redis-server --port 0 --tls-port \(port) --cluster-port \(try own.port()) --bind 127.0.0.1 --save '' "
                        + "--cluster-enabled yes --cluster-config-file \(port).conf --requirepass sesame --tls-cluster yes "
                        + "--tls-cert-file right.pem --tls-key-file right.key --tls-ca-cert-file right.pem --tls-auth-clients no",
                    until: "\(client) -p \(port) ping")
            }
            try await own.shell(
                "\(client) --cluster create \(ports.map { "127.0.0.1:\($0)" }.joined(separator: " ")) --cluster-yes")
            // The slot of the load's hash tag moves back and forth, a key at a time.
            try await own.start(
                """
                ask() { \(client) -p "$@"; }
                slot=$(ask \(ports[0]) cluster keyslot b); from=\(ports[0]); to=\(ports[1])
                while ask $to cluster setslot $slot importing $(ask $from cluster myid) &&
                    ask $from cluster setslot $slot migrating $(ask $to cluster myid); do
                    while key=$(ask $from cluster getkeysinslot $slot 1) && [ -n "$key" ]; do
                        ask $from migrate 127.0.0.1 $to "$key" 0 60000 auth sesame
                    done
                    id=$(ask $to cluster myid)
                    ask $to cluster setslot $slot node $id; ask $from cluster setslot $slot node $id
                    echo >>moves; sleep 0.2; other=$from; from=$to; to=$other
                done
                """, until: "test -s moves")
            let address = "--connect rediss://sesame@127.0.0.1:\(ports[2])?cacert=right.pem"
            let moves = { try await Int(own.shell("wc -l <moves")) ?? 0 }
            let before = try await moves()
            repeat {
                let record = try await RealRun.showing("\(address) --key-prefix {b} \(Self.store)", in: own.folder)
                    .records[0]
                #expect(record.serverSettings == ["mode cluster"])
                #expect(record.allOperations.errorCount == 0)
            } while try await moves() < before + 3
        }
    }
}
