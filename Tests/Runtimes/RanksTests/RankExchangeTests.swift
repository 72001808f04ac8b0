import Foundation
import Glibc
import Synchronization
import Testing
import Tier

@testable import Ranks

@Suite("Questions between ranks", .takingTurns, .timeLimit(.minutes(20)))
struct RankExchangeTests {
    /// Doubles numbers, fails on negative ones, and never answers zero.
    private final class Doubler: RankService {
        private let closed = DispatchSemaphore(value: 0)

        func answer(_ message: RankMessage) throws -> RankMessage {
            let number: Int = try message.value()
            guard number >= 0 else { throw RankError("negative") }
            if number == 0 { closed.wait() }
            return RankMessage(2 * number, body: message.body)
        }

        func close() { closed.signal() }
    }

    /// Two ranks, and the messengers between them.
    private final class Job: Sendable {
        let ranks: [RankExchange]
        let isStalled = Atomic(false)
        private let ends: [RankLink]

        init(stallNanoseconds: UInt64) {
            let pairs = (0..<2).map { rank in
                var sockets: [Int32] = [0, 0]
                socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0, &sockets)
                return sockets.map { RankLink(socket: $0, rank: rank, size: 2) }
            }
            ends = pairs.map { $0[1] }
            ranks = pairs.map { RankExchange($0[0], stallNanoseconds: stallNanoseconds) { _, _ in Doubler() } }
            for rank in 0..<2 {
                ranks[rank].start()
                Thread.detachNewThread { [self] in
                    while var frame = ends[rank].receive() {
                        frame.peer = rank
                        if !isStalled.load(ordering: .relaxed) { ends[1 - rank].send(frame) }
                    }
                }
            }
        }

        func end() {
            for end in ends { end.end() }
            for rank in ranks { rank.closeServices() }
        }
    }

    private func withJob(stall: UInt64, _ body: @escaping @Sendable (Job, RemoteService) throws -> [String])
        async throws -> [String]
    {
        try await withCheckedThrowingContinuation { continuation in
            Thread.detachNewThread {
                let job = Job(stallNanoseconds: stall)
                defer { job.end() }
                job.ranks[0].setNames(["first", "second"])
                let (service, opened) = job.ranks[0].open(.empty, on: 1)
                continuation.resume(
                    with: Result { try opened.wait() }.flatMap { _ in Result { try body(job, service) } })
            }
        }
    }

    private static func text(_ answer: PendingAnswer) -> String {
        do {
            return "\(try answer.wait().value(as: Int.self))"
        } catch {
            return error.description
        }
    }

    @Test("a slow question holds no other up, and a failure names its rank")
    func answers() async throws {
        let texts = try await withJob(stall: .max / 4) { _, service in
            [0, 21, -1].map { service.ask(RankMessage($0)) }.dropFirst().map(Self.text)
        }
        #expect(texts == ["42", "rank 1 (second): negative"])
    }

    @Test("a rank that falls silent stops the job, and fails the questions to it", .slow)
    func stall() async throws {
        let texts = try await withJob(stall: 3_000_000_000) { job, service in
            let waiting = service.ask(RankMessage(0))
            job.isStalled.store(true, ordering: .relaxed)
            return [Self.text(waiting), Self.text(service.ask(RankMessage(1))), job.ranks[0].trouble ?? ""]
        }
        #expect(texts.allSatisfy { $0.hasPrefix("rank 1 (second) has died or stalled") }, "\(texts)")
    }
}
