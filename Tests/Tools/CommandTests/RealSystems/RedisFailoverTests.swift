import Foundation
import Testing
import Tier

@Suite(
    "A load on running Redis servers that change roles", .needs("redis-server"), .slow, .takingTurns, .serialized,
    .timeLimit(.minutes(20)))
struct RedisFailoverTests {
    @Test(
        "the keys are removed from the primary that Sentinel has chosen during the run",
        arguments: Tier.sample(1, of: ["", "-sentinel|master"]))
    func switchover(denied: String) async throws {
        try await OwnServers.with { own in
            let (_, new, sentinel) = try await watchedPair(own)
            if !denied.isEmpty { try await own.shell("redis-cli -e -p \(sentinel) acl setuser default '\(denied)'") }
            try await interruptInFailover(own, at: sentinel, ledBy: sentinel, to: new)
        }
    }

    /// Runs a load on a primary and its replica, and interrupts it after a script.
    private func onPair(
        _ own: OwnServers, _ system: String = "", flags: String = "", script: (_ old: UInt16, _ new: UInt16) -> String
    ) async throws -> (result: Command.Result, new: UInt16) {
        let old = try await own.redis("--repl-diskless-sync-delay 0 \(flags)")
        let new = try await own.redis("--replicaof 127.0.0.1 \(old) \(flags)")
        try await own.shell("until redis-cli -p \(old) role | grep -qx \(new); do sleep 0.1; done")
        try await own.shell("redis-cli -e -p \(old) set customer:1 Ann")
        let result = try await Command.run(
            [], in: own.folder,
            shell: """
                "$0" run \(system) --connect 127.0.0.1:\(old) --connect 127.0.0.1:\(new) --rate 100 --key-count 20 \
                --duration 10m --warm-up 0s --allow-debug & load=$!
                await() { until eval "$1"; do kill -0 $load || exit; sleep 0.1; done; }
                beats() { redis-cli -p \(new) get "$(redis-cli -p \(new) keys '*:alive')"; }
                await '[ "0$(beats)" -ge 2 ]'
                \(script(old, new))
                kill -INT $load; wait $load
                """)
        #expect(result.status == 130, "\(result.testDescription)")
        return (result, new)
    }

    @Test("a client that loses its connection doesn't read from a replica", arguments: [false, true])
    func replicaGetsNoLoad(hidesFacts: Bool) async throws {
        try await OwnServers.with { own in
            let user = hidesFacts ? "--user default on nopass allkeys allcommands -info" : ""
            let (result, _) = try await onPair(own, flags: user) { old, new in
                """
                redis-cli -p \(old) client kill type normal; next=$(($(beats) + 2))
                await '[ "0$(beats)" -ge $next ]'
                echo "on the replica: $(redis-cli -p \(new) client list type normal | grep -c 'cmd=[gs]et ')."
                """
            }
            #expect(
                result.output.contains("on the replica: 0.") && !result.output.contains("READONLY"),
                "\(result.testDescription)")
        }
    }

    @Test(
        "the keys are removed after a failover that the clients don't follow",
        arguments: Tier.sample(2, of: ["", "'redis[mode=single]'", "redis-server-lock"]))
    func plainFailover(system: String) async throws {
        try await OwnServers.with { own in
            let (result, new) = try await onPair(own, system) { old, new in
                """
                redis-cli -p \(old) failover
                await 'redis-cli -p \(new) role | grep -qx master'
                await 'redis-cli -p \(old) info errorstats | grep -q READONLY'
                """
            }
            #expect(!result.errors.contains("warning: the keys"), "\(result.testDescription)")
            #expect(try await own.shell("redis-cli -p \(new) keys '*'") == "customer:1", "\(result.testDescription)")
        }
    }

    @Test("the keys are removed from a replica that has replaced a dead primary")
    func promotedReplica() async throws {
        try await OwnServers.with { own in
            let (result, new) = try await onPair(own) { old, new in
                "redis-cli -p \(old) shutdown nosave; redis-cli -p \(new) replicaof no one"
            }
            result.expect(status: 130, error: "gone from 127.0.0.1:\(new), but")
            #expect(try await own.shell("redis-cli -p \(new) keys '*'") == "customer:1", "\(result.testDescription)")
        }
    }

    @Test("a client that loses its connection doesn't turn to another primary")
    func independentPrimaries() async throws {
        try await OwnServers.with { own in
            let (first, second) = (try await own.redis(), try await own.redis())
            let result = try await Command.run(
                [], in: own.folder,
                shell: """
                    "$0" run --connect 127.0.0.1:\(first),127.0.0.1:\(second) --rate 100 --key-count 20 \\
                    --duration 10m --warm-up 0s --allow-debug & load=$!
                    await() { until eval "$1"; do kill -0 $load || exit; sleep 0.1; done; }
                    beats() { redis-cli -p \(first) get "$(redis-cli -p \(first) keys '*:alive')"; }
                    await '[ "0$(beats)" -ge 2 ]'
                    redis-cli -p \(first) client kill type normal; next=$(($(beats) + 2))
                    await '[ "0$(beats)" -ge $next ]'
                    kill -INT $load; wait $load
                    """)
            result.expect(status: 130, error: "\(second) got no load")
            #expect(try await !own.shell("redis-cli -p \(second) info commandstats").contains("cmdstat_set"))
            #expect(try await own.shell("redis-cli -p \(first) dbsize") == "0")
        }
    }

    private func interruptInFailover(_ own: OwnServers, at sentinel: UInt16, ledBy leading: UInt16, to new: UInt16)
        async throws
    {
        let result = try await Command.run(
            [], in: own.folder,
            shell: """
                "$0" run --connect redis://127.0.0.1:\(sentinel) --rate 100 --key-count 20 --duration 10m \
                --warm-up 0s --allow-debug & load=$!
                await() { until eval "$1"; do kill -0 $load || exit; sleep 0.1; done; }
                await "redis-cli -p \(new) keys '*:alive' | grep -q ."
                await 'redis-cli -p \(leading) sentinel failover shop | grep -qx OK'
                await 'redis-cli -p \(new) role | grep -qx master'
                kill -INT $load; wait $load
                """)
        #expect(result.errors.contains("a primary was replaced"), "\(result.testDescription)")
        #expect(!result.output.contains("1 correct"), "\(result.testDescription)")
        #expect(try await own.shell("redis-cli -p \(new) dbsize") == "0")
    }

    /// Starts a primary, its replica and a Sentinel, and returns their ports.
    private func watchedPair(_ own: OwnServers) async throws -> (old: UInt16, new: UInt16, sentinel: UInt16) {
        let old = try await own.redis("--repl-diskless-sync-delay 0")
        let (new, sentinel) = (try await own.redis("--replicaof 127.0.0.1 \(old)"), try own.port())
        try await own.shell("until redis-cli -p \(old) info | grep -q state=online; do sleep 0.1; done")
        try await own.start(
            """
            printf '%s\\n' 'port \(sentinel)' 'bind 127.0.0.1' 'sentinel monitor shop 127.0.0.1 \(old) 1' >sentinel.conf
            exec redis-server ./sentinel.conf --sentinel
            """, until: "redis-cli -p \(sentinel) sentinel replicas shop | grep -qx ok")
        return (old, new, sentinel)
    }

    @Test(
        "a load on a deposed primary has lost writes, or has no verdict if the new one can't be checked",
        arguments: Tier.sample(
            1, of: [("", "violated"), ("", "no Sentinel names"), ("redis-server-lock", "didn't check the new one")]))
    func deposedPrimary(system: String, verdict: String) async throws {
        let isSentinelGone = verdict == "no Sentinel names"
        try await OwnServers.with { own in
            let (old, new, sentinel) = try await watchedPair(own)
            // The old primary can't be demoted, and holds the load's writes back until the failover is over.
            try await own.shell("redis-cli -e -p \(old) acl setuser default -slaveof -replicaof")
            try await own.start(
                """
                await() { until eval "$1"; do sleep 0.05; done; }
                await "redis-cli -p \(new) keys '*:alive' | grep -q ."
                redis-cli -p \(old) client pause 600000 write
                await 'redis-cli -p \(sentinel) sentinel failover shop | grep -qx OK'
                await 'redis-cli -p \(sentinel) sentinel get-master-addr-by-name shop | grep -qx \(new)'
                if \(isSentinelGone); then redis-cli -p \(sentinel) shutdown; fi
                redis-cli -p \(old) client unpause; exec sleep 3600
                """, until: "true")
            try await RealRun.showing(
                "\(system) --connect redis://127.0.0.1:\(sentinel) --clients 2 --think 20ms --key-count 1 --warm-up 0s "
                    + "--timeout 60s \(system.isEmpty ? "" : "--hold 20ms")"
            ) { "\($0.verdict)".contains(verdict) }
        }
    }

    @Test("a failover at the end is noticed although another Sentinel leads it")
    func otherSentinel() async throws {
        try await OwnServers.with { own in
            let (old, new, leading) = try await watchedPair(own)
            let named = try own.port()
            try await own.start(
                """
                printf '%s\\n' 'port \(named)' 'bind 127.0.0.1' 'sentinel monitor shop 127.0.0.1 \(old) 2' >named.conf
                exec redis-server ./named.conf --sentinel
                """,
                until: "for port in \(named) \(leading); do redis-cli -p $port info | grep -q sentinels=2 || exit; done"
            )
            try await interruptInFailover(own, at: named, ledBy: leading, to: new)
        }
    }

    /// Starts a primary and a Sentinel that knows others, and returns their ports. The others take connections and
    /// answer no ping, as behind a cut.
    private func loneSentinel(_ own: OwnServers, absent: Int, rights: String) async throws -> (UInt16, UInt16) {
        let (primary, port) = (try await own.redis(), try own.port())
        var others = ""
        for number in 0..<absent {
            let other = try await own.redis()
            try await own.shell("redis-cli -e -p \(other) client pause 600000")
            others += " 'sentinel known-sentinel shop 127.0.0.1 \(other) \(String(repeating: "\(number)", count: 40))'"
        }
        try await own.start(
            """
            printf '%s\\n' 'port \(port)' 'bind 127.0.0.1' 'sentinel monitor shop 127.0.0.1 \(primary) 2' \
            'user default on nopass ~* &* +@all \(rights)' \(others) >sentinel.conf
            exec redis-server ./sentinel.conf --sentinel
            """, until: "redis-cli -p \(port) ping")
        return (primary, port)
    }

    @Test(
        "Sentinels prove nothing if those out of their reach could elect another primary",
        arguments: [
            (2, "", "2 of the 3 Sentinels are out of reach"), (1, "", "correct"),
            (2, "-sentinel|sentinels", "+sentinel|sentinels"),
        ])
    func sentinelMinority(absent: Int, rights: String, verdict: String) async throws {
        try await OwnServers.with { own in
            let (primary, port) = try await loneSentinel(own, absent: absent, rights: rights)
            try await RealRun.showing("--connect redis://127.0.0.1:\(port) --key-count 4 --warm-up 0s") {
                "\($0.verdict)".contains(verdict)
            }
            #expect(try await own.shell("redis-cli -p \(primary) dbsize") == "0")
        }
    }

    @Test("a Sentinel is recognised with the few rights of a client")
    func restrictedSentinel() async throws {
        try await OwnServers.with { own in
            let rights = "-@all +sentinel|get-master-addr-by-name +sentinel|master +sentinel|sentinels"
            let (_, port) = try await loneSentinel(own, absent: 0, rights: rights)
            let line = "--connect redis://127.0.0.1:\(port)/1 --key-count 4 --warm-up 0s"
            try await RealRun(line).result.expect(status: 69, error: "'redis[primary=mymaster]'")
            let run = try await RealRun.showing("redis[primary=shop] \(line)")
            #expect(!run.result.errors.contains("free memory"), "\(run.result.testDescription)")
        }
    }
}
