import ByteCoding
import KeyValue
import LoopbackRuntime
import Measurement
import ProtocolKit
import Records
import Testing
import Tier
import Workload

@testable import LoadGeneration

@Suite("The reads after a load", .takingTurns, .timeLimit(.minutes(20)))
struct FinalReadTests {
    /// Takes every write. A closure answers the reads, or leaves them unanswered.
    private final class Server: Driver, @unchecked Sendable {  // confined to the loop
        typealias Reader = @Sendable (_ earlierOfKey: Int, _ earlier: Int) -> Completion<KeyValueResponse>?

        var onComplete: (Int, OperationID, Completion<KeyValueResponse>, UInt64) -> Void = { _, _, _, _ in }
        let unusedServers: [Int] = []
        let errors = ServerErrors()
        var reads: [Bytes: Int] = [:]
        private let loop: EventLoop
        private let read: Reader

        init(_ loop: EventLoop, read: @escaping Reader) { (self.loop, self.read) = (loop, read) }

        func invoke(_ client: Int, _ id: OperationID, _ operation: consuming KeyValueCommand, at now: UInt64) {
            var answer: Completion<KeyValueResponse>? = .answered(.done)
            if case .get(let key) = operation {
                answer = read(reads[key, default: 0], reads.count)
                reads[key, default: 0] += 1
            }
            if let answer { loop.perform { self.onComplete(client, id, answer, MonotonicClock.now()) } }
        }

        func cut(_ client: Int, from servers: [Int]) {}
        func stop() {}
    }

    private func run(
        keys: Int, insists: Bool, within limit: UInt64, read: @escaping Server.Reader
    ) async throws -> (status: LoadStatus, reads: [Bytes: Int]) {
        try await onThread {
            var plan = PlannedTrial(
                variant: "any", subject: .cluster, family: .consensus, nodes: 1,
                workload: WorkloadOptions(mix: try OperationMix(parsing: "put"), keyCount: keys))
            (plan.clients, plan.requests, plan.warmUpNanoseconds) = (1, 5, 0)
            (plan.windowNanoseconds, plan.timeoutNanoseconds) = (.seconds(600), .seconds(600))
            let loop = try EventLoop(label: "coordbench.final-reads")
            let (server, phases) = (Server(loop, read: read), PhaseSignal())
            let session = try CompiledLoad(KeyValueService.self) { _, _ in (server, .linearizable) }
                .makeSession(VariantOptions(), LoadSeat(plan), DriverSettings(loop: loop, addresses: []))
            defer { session.close() }
            session.onPhase = { phase, _ in phases.enter(phase) }
            session.begin()
            try #require(phases.wait(for: .rest))
            session.take(LoadTurn(whole: plan))
            try #require(phases.wait(for: .rest, inTurn: 1))
            session.finish(insisting: insists, within: limit)
            _ = phases.wait(for: .ended)
            return loop.ask { (session.status, server.reads) }
        }
    }

    @Test("reads that outlast their time leave the final state unknown")
    func limited() async throws {
        let cutOff = try await run(keys: 10, insists: true, within: .milliseconds(200)) { _, earlier in
            earlier < 3 ? .answered(.absent) : nil
        }
        let whole = try await run(keys: 10, insists: true, within: .seconds(600)) { _, _ in .answered(.absent) }
        #expect(cutOff.status.lacksFinalState && !whole.status.lacksFinalState)
    }

    @Test(
        "an answer that doesn't fit its request leaves a doubt, even if the next try is answered",
        arguments: [Completion<KeyValueResponse>.indeterminate(.malformedAnswer), .answered(.done)])
    func malformed(answer: Completion<KeyValueResponse>) async throws {
        let result = try await run(keys: 10, insists: true, within: .seconds(600)) { ofKey, earlier in
            ofKey == 0 && earlier == 0 ? answer : .answered(.absent)
        }
        #expect(result.status.malformedAnswers == 1 && !result.status.lacksFinalState)
    }

    @Test("a user's own final read is tried again, even if the verdict doesn't depend on it")
    func retried() async throws {
        let result = try await run(keys: 100_000_000, insists: false, within: .seconds(600)) { ofKey, earlier in
            ofKey == 0 && earlier == 0 ? .failed(.overloaded) : .answered(.absent)
        }
        let plain = try await run(keys: 100_000_000, insists: false, within: .seconds(600)) { _, _ in .answered(.absent)
        }
        #expect(result.reads.values.reduce(0, +) == plain.reads.values.reduce(0, +) + 1)
    }

    @Test("a key that is never served doesn't keep the users' other keys from being read", .slow)
    func blocked() async throws {
        let all = try await run(keys: 100_000_000, insists: false, within: .seconds(600)) { _, _ in .answered(.absent) }
        let result = try await run(keys: 100_000_000, insists: false, within: .seconds(600)) { ofKey, earlier in
            ofKey > 0 || earlier == 0 ? .failed(.overloaded) : .answered(.absent)
        }
        func own(_ reads: [Bytes: Int]) -> Set<Bytes> { Set(reads.keys.filter { $0.count > "k999".count }) }
        #expect(own(result.reads) == own(all.reads) && own(all.reads).count > 1)
    }
}
