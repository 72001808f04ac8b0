import Testing
import Tier

@Suite(
    "Logins at real servers", .needs("redis-server", "zookeeper"), .slow, .takingTurns, .serialized,
    .timeLimit(.minutes(10))
)
struct LoginServerTests {
    private static let load = "--clients 1 --key-count 4 --requests 100 --duration 5m --warm-up 0s --timeout 1m"

    @Test("a Sentinel gets its own password, and its primary the other")
    func sentinel() async throws {
        try await OwnServers.with { own in
            let (primary, sentinel) = (try own.port(), try own.port())
            try await own.start(
                "exec redis-server --port \(primary) --bind 127.0.0.1 --save '' --requirepass sesame-data",
                until: "redis-cli -p \(primary) ping")
            try await own.start(
                """
                printf '%s\\n' 'port \(sentinel)' 'bind 127.0.0.1' 'requirepass sesame-guard' \
                'sentinel monitor shop 127.0.0.1 \(primary) 1' 'sentinel auth-pass shop sesame-data' >sentinel.conf
                exec redis-server ./sentinel.conf --sentinel
                """, until: "redis-cli -p \(sentinel) ping")
            let address = "--connect redis://:sesame-data@127.0.0.1:\(sentinel)/2"
            for one in [address, address.replacing("sesame-data", with: "sesame-guard")] {
                try await RealRun("\(one) \(Self.load)").result.expect(
                    status: 69, error: "COORDBENCH_SENTINEL_PASSWORD")
            }
            for (option, variable) in [("?sentinel_password=sesame-guard", ""), ("", "sesame-guard")] {
                let run = try await RealRun(
                    "\(address)\(option) \(Self.load)", environment: ["COORDBENCH_SENTINEL_PASSWORD": variable])
                #expect(run.records.first?.verdict.isCorrect == true, "\(run.result.testDescription)")
            }
        }
    }

    @Test("ZooKeeper's refusal of a login is shown whole")
    func zooKeeper() async throws {
        try await OwnServers.with { own in
            let port = try await own.zooKeeper("alone")
            try await own.shell(
                """
                printf '%s\\n' 'addauth digest ann:sesame' 'create /team x auth::cdrwa' quit | java -XX:TieredStopAtLevel=1 \
                -XX:-UsePerfData -cp /usr/share/java/zookeeper.jar:/usr/share/java/commons-cli.jar \
                org.apache.zookeeper.ZooKeeperMain -server 127.0.0.1:\(port)
                """)
            try await RealRun("zookeeper --connect 127.0.0.1:\(port)/team \(Self.load)").result.expect(
                status: 69, error: "zookeeper://127.0.0.1:\(port)/team: no permission (NoAuth)")
            let run = try await RealRun(
                "zookeeper --connect ann@127.0.0.1:\(port)/team \(Self.load)",
                environment: ["ZOOKEEPER_PASSWORD": "sesame"])
            #expect(run.records.first?.verdict.isCorrect == true, "\(run.result.testDescription)")
        }
    }
}
