import Foundation
import Testing
import Tier

@testable import ThreadLocks

/// Keeps every sample.
struct SampleList: LatencySink {
    var samples: [UInt64] = []
    var handOvers: [UInt64] = []

    mutating func record(_ nanoseconds: UInt64) {
        samples.append(nanoseconds)
    }

    mutating func record(contentsOf batch: UnsafeBufferPointer<UInt64>, of interval: ThreadLockInterval) {
        if interval == .handOver { handOvers += batch } else { samples += batch }
    }
}

extension ThreadLockLoad {
    /// Contended on any machine, however busy: holders take naps, so that others find the lock held.
    static let contended = ThreadLockLoad(
        threads: 4, warmUp: .acquisitions(200), window: .acquisitions(4_000), auditedAcquisitions: 2_000,
        holderNapInterval: 16, seed: 42)

    /// The same, with other settings.
    func with(_ change: (inout ThreadLockLoad) -> Void) -> ThreadLockLoad {
        var load = self
        change(&load)
        return load
    }
}

extension ThreadLockTrial {
    /// Runs a lock that isn't in the catalogue.
    static func run(_ lock: some ThreadLock, load: ThreadLockLoad) throws -> ThreadLockResult {
        try execute([lock], name: "", load: load, drains: Array(repeating: { _, _ in }, count: load.threads))
    }
}

@Suite("Trials of in-process locks", .takingTurns, .serialized, .timeLimit(.minutes(20)))
struct ThreadLockTrialTests {
    static let names = ThreadLockCatalogue.entries.map(\.descriptor.name)

    private func run(_ name: String, _ load: ThreadLockLoad) throws -> ThreadLockResult {
        try ThreadLockTrial.run(lock: name, load: load) { _ in SampleList() }.result
    }

    /// Repeats a trial until there is contention. On a busy machine, the first thread may finish before the others
    /// start.
    private func runUntilContended(
        _ name: String, _ load: ThreadLockLoad
    ) throws -> (result: ThreadLockResult, sinks: [SampleList]) {
        var trial = try ThreadLockTrial.run(lock: name, load: load) { _ in SampleList() }
        for _ in 0..<50 {
            let hasWaited = trial.result.order?.waited != 0 && trial.result.readers?.waited != 0
            if hasWaited, trial.result.contendedAcquisitions > 0 { break }
            trial = try ThreadLockTrial.run(lock: name, load: load) { _ in SampleList() }
        }
        return trial
    }

    @Test(
        "every lock provides mutual exclusion and its claimed order, and its counts add up",
        arguments: Tier.sample(5, of: names))
    func contended(name: String) throws {
        let (result, sinks) = try runUntilContended(name, .contended)
        #expect(!result.isStalled)
        #expect(result.exclusion.isUpheld, "\(result.exclusion)")
        #expect(result.exclusion.acquisitions >= 4_200)
        #expect(result.contendedAcquisitions > 0)
        #expect(result.windowNanoseconds > 0)

        let order = try #require(result.order)
        // The audit ends after two seconds: on a machine busy with other things it is a shorter one.
        #expect((100...2_000).contains(order.audited))
        if result.claimsFirstComeFirstServed {
            #expect(order.overtakes == 0)
            #expect(order.waited > 0)
        }

        #expect(result.threads.count == 4 && sinks.count == 4)
        for (thread, sink) in zip(result.threads, sinks) {
            #expect(UInt64(sink.samples.count) == thread.acquisitions)
            #expect(sink.samples.reduce(0, +) == thread.waitNanoseconds)
            #expect((sink.samples.max() ?? 0) == thread.longestWaitNanoseconds)
        }
        // A thread may be on its way in when the last acquisition of the window is counted.
        #expect((4_000...4_004).contains(result.acquisitions))
        #expect(result.acquisitionOrder.count == Int(result.acquisitions))
        for (index, thread) in result.threads.enumerated() {
            #expect(result.acquisitionOrder.count(where: { $0 == UInt16(index) }) == Int(thread.acquisitions))
        }
        #expect(result.threads.reduce(0) { $0 + $1.holdNanoseconds } > result.acquisitions * 50)
    }

    @Test("a lone thread finds the lock free every time", arguments: names)
    func uncontended(name: String) throws {
        let (result, sinks) = try ThreadLockTrial.run(lock: name, load: .contended.with { $0.threads = 1 }) { _ in
            SampleList()
        }
        #expect(result.contendedAcquisitions == 0)
        #expect(result.exclusion.isUpheld)
        #expect(result.order?.overtakes == 0)
        #expect(sinks.allSatisfy { $0.handOvers.isEmpty })
    }

    @Test("no reader sees a partial write, or waits for more writers than the lock promises", arguments: names)
    func readers(name: String) throws {
        let load = ThreadLockLoad.contended.with {
            $0.behaviour.readShare = 0.8
            $0.auditedAcquisitions = 400
        }
        let result = try runUntilContended(name, load).result
        #expect(result.exclusion.isUpheld, "\(result.exclusion)")
        #expect(!result.isStalled)
        let reads = result.threads.reduce(0) { $0 + $1.reads }
        #expect(reads > 0 && reads < result.acquisitions)
        let readers = try #require(result.readers)
        #expect(readers.audited > 0)
        if let bound = result.promisedWritersBeforeReader {
            #expect(readers.waited > 0)
            #expect(readers.mostWritersBefore <= bound)
        }
    }

    @Test(
        "every waiting strategy and acquisition mode works",
        arguments: [
            "tas[wait=spin]", "ticket[spin-limit=0]", "array[wait=park]", "mcs[wait=park,spin-limit=0]",
            "clh[wait=park]",
            "malthusian[wait=yield]", "malthusian[fairness-interval=2]", "spin-then-park[spin-limit=0]",
            "optimistic[attempts=1]",
        ]
            + names.filter { $0 != "clh" && $0 != "array" && $0 != "phase-fair" }.flatMap {
                ["\($0)[ask=try]", "\($0)[ask=timed]"]
            })
    func variants(name: String) throws {
        let result = try run(name, .contended.with { $0.window = .acquisitions(1_000) })
        #expect(result.exclusion.isUpheld, "\(result.exclusion)")
        #expect(!result.isStalled)
        if result.claimsFirstComeFirstServed { #expect(result.order?.overtakes == 0) }
    }

    @Test("a timed request gives up at its limit, and the thread retries")
    func timeouts() throws {
        // Every holder naps for 50 µs, and a request waits for 1 µs.
        let load = ThreadLockLoad.contended.with {
            $0.holderNapInterval = 1
            $0.window = .acquisitions(500)
        }
        let result = try run("futex[ask=timed,limit-us=1]", load)
        #expect(result.threads.reduce(0) { $0 + $1.failedAttempts } > 0)
        #expect(result.exclusion.isUpheld)
    }

    @Test("hand-overs are timed when a thread waits")
    func handOvers() throws {
        let load = ThreadLockLoad.contended.with { $0.holderNapInterval = 1 }
        let (_, sinks) = try ThreadLockTrial.run(lock: "mcs", load: load) { _ in SampleList() }
        let handOvers = sinks.flatMap(\.handOvers)
        #expect(!handOvers.isEmpty)
        #expect(handOvers.allSatisfy { $0 > 0 })
    }

    @Test("each of several locks provides mutual exclusion, and threads can behave differently")
    func manyLocks() throws {
        let load = ThreadLockLoad.contended.with {
            $0.lockCount = 9
            $0.keys = .zipfian(theta: 0.99, scrambled: false)
            $0.exceptions = [ThreadBehaviour(criticalSectionNanoseconds: 400_000, thinkNanoseconds: 0)]
            $0.window = .nanoseconds(30_000_000)
        }
        let result = try run("mcs", load)
        #expect(result.exclusion.isUpheld, "\(result.exclusion)")
        // The greedy thread has long critical sections, and so fewer of them.
        let holds = result.threads.map { $0.holdNanoseconds / max(1, $0.acquisitions) }
        #expect(holds[0] > 200_000)
        #expect(holds[0] > holds[1])
    }

    @Test("mutual exclusion holds in the bare loop", arguments: ThreadLockCatalogue.entries.indices)
    func barePace(index: Int) throws {
        let pace = try ThreadLockCatalogue.entries[index].barePace(3, 1_000_000, 1, 1)
        #expect(try #require(pace) > 0)
    }

    /// On a busy machine, no thread may run within so short a window.
    @Test("a window can be a duration")
    func timedWindow() throws {
        let load = ThreadLockLoad(
            threads: 3, warmUp: .nanoseconds(1_000_000), window: .nanoseconds(20_000_000), auditedAcquisitions: 0)
        let result = try run("seqlock", load)
        #expect(result.order == nil)
        #expect(result.windowNanoseconds >= 20_000_000)
    }

    @Test("critical sections can touch many lines", arguments: [1, 2, 4, 9])
    func manyLines(lines: Int) throws {
        let load = ThreadLockLoad(
            threads: 3, warmUp: .acquisitions(200), window: .acquisitions(100_000), auditedAcquisitions: 0,
            behaviour: ThreadBehaviour(criticalSectionNanoseconds: 0, thinkNanoseconds: 0, readShare: 0.1),
            sharedCacheLines: lines, pinsThreads: true)
        let result = try run("seqlock", load)
        #expect(result.exclusion.isUpheld)
        #expect(result.acquisitions > 0)
        #expect(result.threads.allSatisfy { $0.pinnedProcessor != nil })
        #expect(result.threads.reduce(0) { $0 + $1.userCPUNanoseconds + $1.systemCPUNanoseconds } > 0)
    }

    @Test("tickets wrap around correctly at 2³²")
    func ticketsWrap() throws {
        let result = try ThreadLockTrial.run(TicketLock(firstTicket: .max - 1_000), load: .contended)
        #expect(result.exclusion.isUpheld)
        #expect(result.order?.overtakes == 0)
        #expect(!result.isStalled)
    }

    @Test(
        "exclusion holds over COORDBENCH_ACQUISITIONS acquisitions of each lock",
        .enabled(if: acquisitions != nil, "set COORDBENCH_ACQUISITIONS, such as to 10000000"),
        arguments: names, [1, 2, 8])
    func endurance(name: String, threads: Int) throws {
        let most = try #require(Self.acquisitions)
        let load = ThreadLockLoad(
            threads: threads, warmUp: .acquisitions(1), window: .acquisitions(threads > 2 ? most / 100 : most),
            auditedAcquisitions: 1 << 16,
            behaviour: ThreadBehaviour(criticalSectionNanoseconds: 0, thinkNanoseconds: 0))
        let result = try run(name, load)
        #expect(result.exclusion.isUpheld, "\(result.exclusion)")
        #expect(!result.isStalled)
        if result.claimsFirstComeFirstServed { #expect(result.order?.overtakes == 0) }
    }

    static let acquisitions = ProcessInfo.processInfo.environment["COORDBENCH_ACQUISITIONS"].flatMap { UInt64($0) }

    @Test(
        "the error for an invalid load names the parameter",
        arguments: [
            ("threads", ThreadLockLoad(threads: 0)), ("threads", ThreadLockLoad(threads: 1_000_000)),
            ("sharedCacheLines", ThreadLockLoad(sharedCacheLines: 0)),
            ("window", ThreadLockLoad(window: .acquisitions(0))),
            ("warmUp", ThreadLockLoad(warmUp: .nanoseconds(.max))),
            ("auditedAcquisitions", ThreadLockLoad(auditedAcquisitions: -1)),
            ("lockCount", ThreadLockLoad(lockCount: 1_025)),
            ("readShare", ThreadLockLoad(behaviour: ThreadBehaviour(readShare: 1.5))),
            ("keys", ThreadLockLoad(lockCount: 4, keys: .conflict(percent: 10))),
        ])
    func badLoad(name: String, load: ThreadLockLoad) {
        let error = #expect(throws: ThreadLockError.self) { try run("mcs", load) }
        guard case .loadOutOfRange(name, _, _)? = error else {
            Issue.record("\(String(describing: error))")
            return
        }
    }

    @Test("a critical section that outlasts the window is refused")
    func longSection() {
        let load = ThreadLockLoad(
            window: .nanoseconds(1_000_000), behaviour: ThreadBehaviour(criticalSectionNanoseconds: 2_000_000))
        #expect(
            throws: ThreadLockError.sectionOutlastsWindow(sectionNanoseconds: 2_000_000, windowNanoseconds: 1_000_000)
        ) {
            try run("mcs", load)
        }
    }
}
