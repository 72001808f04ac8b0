import Glibc
import Measurement
import Testing
import Tier

@testable import LoopbackRuntime

/// Clusters of shell scripts that say that they are ready.
enum Scripts {
    static func cluster(
        _ script: String, count: Int = 1, isCancelled: @escaping @Sendable () -> Bool = { false }
    ) throws -> ProcessCluster {
        var launch = ProcessCluster.Launch(executable: "/bin/sh") { _, _, _ in ["-c", script] }
        launch.isCancelled = isCancelled
        return try ProcessCluster(count: count, launch: launch)
    }

    /// Port 1 of the loopback is reserved, and nothing listens there.
    static let ready = "echo ready 127.0.0.1:1 127.0.0.1:1; "

    /// Polls a cluster until a condition holds.
    static func waitFor(_ cluster: ProcessCluster, _ condition: ([NodeIncident]) -> Bool) {
        while !condition(cluster.incidents()) { Pause.milliseconds(5) }
    }

    /// Waits until the time for which nodes were stopped no longer grows.
    static func waitUntilSteady(_ cluster: ProcessCluster) {
        while cluster.incidents() != cluster.incidents() { Pause.milliseconds(5) }
    }
}

@Suite("A cluster's parent process", .takingTurns, .timeLimit(.minutes(20)))
struct NodeIncidentTests {
    @Test("the status of wait(2) is decoded")
    func statuses() {
        #expect(ProcessChange(status: 0xFFFF) == .continued)
        #expect(ProcessChange(status: SIGSTOP << 8 | 0x7F) == .stopped)
        #expect(ProcessChange(status: 9) == .ended("it was killed by signal 9"))
        #expect(ProcessChange(status: 69 << 8) == .ended("it ended with exit code 69; its message is above"))
    }

    @Test("the parent reports a node that ended by itself, and not one that a fault killed")
    func ended() async throws {
        try await onThread {
            let cluster = try Scripts.cluster(Scripts.ready + "exec cat", count: 2)
            defer { cluster.stop() }
            let processes = cluster.processes
            try cluster.kill(0)
            #expect(cluster.incidents().isEmpty)
            kill(processes[1], SIGKILL)
            Scripts.waitFor(cluster) { !$0.isEmpty }
            #expect(cluster.incidents() == [NodeIncident(node: 1, end: "it was killed by signal 9")])
            #expect(cluster.processes == [0, 0])
        }
    }

    @Test("the parent reports for how long a node was stopped, unless a fault paused it")
    func stopped() async throws {
        try await onThread {
            let cluster = try Scripts.cluster(Scripts.ready + "exec cat")
            defer { cluster.stop() }
            try cluster.setPaused(0, true)
            Pause.milliseconds(30)
            #expect(cluster.incidents().isEmpty)
            try cluster.setPaused(0, false)
            #expect(cluster.incidents().isEmpty)
            kill(cluster.processes[0], SIGSTOP)
            Scripts.waitFor(cluster) { ($0.first?.stoppedNanoseconds ?? 0) > 20_000_000 }
            kill(cluster.processes[0], SIGCONT)
            Scripts.waitUntilSteady(cluster)
            #expect(cluster.incidents().count == 1)
        }
    }

    @Test("the parent notices at once that a node ended before the cluster was ready")
    func endedAtStart() async throws {
        try await onThread {
            let cluster = try Scripts.cluster(Scripts.ready + "read line; exit 3")
            defer { cluster.stop() }
            let start = MonotonicClock.now()
            let error = #expect(throws: RuntimeError.self) { _ = try cluster.waitUntilReady() }
            #expect(error?.description.contains("exit code 3") == true)
            #expect(MonotonicClock.now() - start < 20_000_000_000)
        }
    }

    @Test("the parent can be stopped while a node starts or the cluster isn't ready")
    func cancelled() async throws {
        try await onThread {
            let start = MonotonicClock.now()
            #expect(throws: RuntimeError.self) { _ = try Scripts.cluster("exec sleep 1000", isCancelled: { true }) }
            let cluster = try Scripts.cluster(Scripts.ready + "exec cat")
            #expect(throws: RuntimeError.self) { _ = try cluster.waitUntilReady(isCancelled: { true }) }
            cluster.stop()
            #expect(MonotonicClock.now() - start < 20_000_000_000)
        }
    }

    @Test("nodes that ignore a stop request are killed concurrently")
    func stubborn() async throws {
        try await onThread {
            let cluster = try Scripts.cluster(Scripts.ready + "exec sleep 1000", count: 3)
            let processes = cluster.processes
            // A stopped process doesn't notice the request.
            kill(processes[0], SIGSTOP)
            let start = MonotonicClock.now()
            cluster.stop(withinNanoseconds: 100_000_000)
            // Stopping them sequentially used to take 10 s each.
            #expect(MonotonicClock.now() - start < 25_000_000_000)
            for process in processes { #expect(kill(process, 0) != 0) }
        }
    }
}
