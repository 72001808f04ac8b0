import Foundation
import Records
import Testing
import Tier

@Suite(
    "Nodes on hosts of their own", .needs("python3"),
    .enabled { try await Command.run([], shell: "unshare -Urnpf --mount-proc true").status == 0 }, .slow, .takingTurns,
    .timeLimit(.minutes(20)))
struct OwnHostTests {

    private static let load = "--clients 4 --think 10ms --warm-up 0s --key-count 2"

    private func file(_ way: String) -> String {
        OwnSystem.smallStore("forwarder.py", way: way, nodes: 2) + "network: hosts\nport: 80\n"
    }

    @Test(
        "a cut drops in silence, and shows a stale read",
        arguments: Tier.sample(1, of: ["partition 1|rest", "one-way 0>rest"]))
    func cut(fault: String) async throws {
        let run = try await OwnSystem.run(file("stale"), "\(Self.load) --duration 3s --fault '200ms \(fault)'")
        #expect(run.result.status == 4, "\(run.result.testDescription)")
    }

    @Test("a slow link delays each packet and loses none, and commands reach the nodes")
    func delay() async throws {
        let command = "--drill-evidence exit-code --fault '100ms run: curl -s --noproxy n1 n1/x'"
        let run = try await OwnSystem.run(file("udp"), "\(Self.load) --duration 2s --timeout 10s --rtt 20ms \(command)")
        try #require(run.records.map(\.verdict) == [.correct], "\(run.result.testDescription)")
        let all = run.records[0].allOperations
        #expect(all.errorCount == 0 && all.latency.value(atPercentile: 1) ?? 0 >= 19_900_000)
    }

    @Test("a host has no way out and no rights over its network, and SIGKILL leaves no process and no file")
    func killed() async throws {
        let text =
            file("udp") + """
                ready: |
                  test $(wc -l </proc/net/route) = 2
                  if ip link set eth0 down; then exit 1; fi
                  setsid sleep 600 &
                  touch started; sleep 600
                """
        try await TemporaryFolder.with { folder in
            try text.write(to: folder.appendingPathComponent("mine.yaml"), atomically: true, encoding: .utf8)
            let script = """
                MARK=$PWD "$0" run mine.yaml --allow-debug --output out & run=$!
                until [ -e started ]; do kill -0 $run || exit 1; sleep 0.05; done
                kill -KILL $run
                while grep -qsF MARK=$PWD /proc/[0-9]*/environ; do sleep 0.1; done
                ls out/data
                """
            let result = try await Command.run([], in: folder, shell: script)
            #expect(result.status == 0 && result.output.isEmpty, "\(result.testDescription)")
        }
    }

    @Test("a driver's address can't name this machine, where the nodes' port may be a user's server")
    func outsideAddress() async throws {
        let text =
            "service: key-value\nnetwork: hosts\nstart: sleep 600\nclient: {driver: redis, address: '127.0.0.1:$PORT'}"
        try await OwnSystem.run(text, "").result.expect(status: 69, error: "must name its node")
    }

    @Test(
        "a cut between nodes that don't talk is missed, although other links are in use",
        arguments: Tier.sample(1, of: ["", "network: hosts"]))
    func idleCut(network: String) async throws {
        let text = OwnSystem.smallStore("forwarder.py", way: "half-close", nodes: 3) + network
        let run = try await OwnSystem.run(
            text, "\(Self.load) --duration 1s --timeout 10s --rtt 1ms --fault '0s one-way 1>2'")
        #expect(run.records.first?.faults.first?.failure?.contains("nothing") == true, "\(run.result.testDescription)")
    }
}
