import Dispatch
import Foundation
import Glibc
import Measurement
import ProtocolKit
import Synchronization

/// Runs a range of seeds on several threads.
public enum SimulationCampaign {
    /// The combined results of many runs.
    public struct Summary: Sendable {
        /// The number of completed runs.
        public var seeds = 0
        /// Runs in which everything that was checked held.
        public var passed = 0
        /// Steps of all runs.
        public var steps = UInt64(0)
        /// The runs' fingerprints, combined independently of completion order.
        public var fingerprint = UInt64(0)
        /// Operations that were answered, that certainly had no effect, and whose effect is unknown.
        public var answered = 0, failed = 0, indeterminate = 0
        package var answerTimes = AnswerTimes()
        /// The combined coverage of the runs.
        public var coverage = Coverage()
        /// Virtual time of all runs in nanoseconds.
        public var virtualNanoseconds = UInt64(0)
        /// Time that the campaign took in nanoseconds.
        public var elapsedNanoseconds = UInt64(0)
        /// Number of threads.
        public var workers = 0
        /// Runs with a violation, sorted by seed, up to ``kept``.
        public var failures: [SimulationResult] = []
        /// Inconclusive runs, sorted by seed, up to ``kept``.
        public var unknown: [SimulationResult] = []
        /// The total numbers of runs with a violation and of inconclusive runs.
        public var failureCount = 0, unknownCount = 0
        /// The first seed that wasn't started; nil when all were.
        public var nextSeed: UInt64?
        /// How many failures and unknowns are kept.
        public static let kept = 64

        /// Steps a second over all threads.
        public var stepsPerSecond: Double {
            elapsedNanoseconds == 0 ? 0 : Double(steps) * 1e9 / Double(elapsedNanoseconds)
        }

        /// Only the counts of a passed run are kept.
        mutating func add(_ result: SimulationResult) {
            seeds += 1
            steps += result.steps
            fingerprint &+= result.fingerprint
            answered += result.answered
            failed += result.failed
            indeterminate += result.indeterminate
            answerTimes.add(result.answerTimes)
            coverage += result.coverage
            virtualNanoseconds += result.virtualNanoseconds
            switch result.outcome {
            case .passed: passed += 1
            case .violated:
                failureCount += 1
                Self.keep(result, in: &failures)
            case .unknown:
                unknownCount += 1
                Self.keep(result, in: &unknown)
            }
        }

        private static func keep(_ result: SimulationResult, in results: inout [SimulationResult]) {
            let place = results.firstIndex { $0.seed > result.seed } ?? results.count
            guard place < kept else { return }
            results.insert(result, at: place)
            if results.count > kept { results.removeLast() }
        }
    }

    /// Runs every seed of a range with otherwise equal options.
    ///
    /// - Parameters:
    ///   - seeds: the seeds, started in order.
    ///   - options: the options shared by all runs.
    ///   - workers: the number of threads; nil for one per core.
    ///   - stopsAtFailure: whether to stop starting seeds after the first violation.
    ///   - isCancelled: called before each run; once it returns true, no more seeds are started.
    ///   - progress: called after each run, on that run's thread, with the summary so far.
    /// - Throws: ``OptionError`` naming the valid options if one is unknown or out of range.
    public static func run(
        _ system: SimulatedSystem, seeds: ClosedRange<UInt64>, options: SimulationOptions, workers: Int? = nil,
        stopsAtFailure: Bool = false, isCancelled: @escaping @Sendable () -> Bool = { false },
        progress: @escaping @Sendable (Summary) -> Void = { _ in }
    ) throws(OptionError) -> Summary {
        let simulation = try Simulation(system, options: options)
        let ledger = Ledger(seeds: seeds)
        let available = UInt64(max(1, workers ?? Processors.usable))
        let count = Int(min(available - 1, seeds.upperBound - seeds.lowerBound)) + 1
        let begin = DispatchTime.now().uptimeNanoseconds
        onThreads(count) {
            while !isCancelled(), let seed = ledger.nextSeed() {
                var options = options
                options.seed = seed
                let result = simulation.run(options)
                let soFar = ledger.add(result, stopsAtFailure: stopsAtFailure, begin: begin, workers: count)
                progress(soFar)
            }
        }
        var summary = ledger.summary
        summary.nextSeed = ledger.unstarted
        summary.elapsedNanoseconds = DispatchTime.now().uptimeNanoseconds - begin
        summary.workers = count
        return summary
    }
}

final class Ledger: Sendable {
    private struct State {
        var next: UInt64?
        let last: UInt64
        var isStopped = false
        var summary = SimulationCampaign.Summary()
    }
    private let state: Mutex<State>

    init(seeds: ClosedRange<UInt64>) {
        state = Mutex(State(next: seeds.lowerBound, last: seeds.upperBound))
    }

    func nextSeed() -> UInt64? {
        state.withLock { state in
            guard !state.isStopped, let seed = state.next else { return nil }
            state.next = seed == state.last ? nil : seed + 1
            return seed
        }
    }

    func add(
        _ result: SimulationResult, stopsAtFailure: Bool, begin: UInt64, workers: Int
    ) -> SimulationCampaign.Summary {
        state.withLock { state in
            state.summary.add(result)
            state.summary.elapsedNanoseconds = DispatchTime.now().uptimeNanoseconds - begin
            state.summary.workers = workers
            if stopsAtFailure, result.outcome.isViolated { state.isStopped = true }
            return state.summary
        }
    }

    var unstarted: UInt64? { state.withLock { $0.next } }

    var summary: SimulationCampaign.Summary { state.withLock { $0.summary } }
}

/// Runs `body` on `count` threads, including the calling thread, and waits for all of them.
///
/// Dispatch's shared pool may give a blocked or busy process fewer threads than cores.
func onThreads(_ count: Int, _ body: @escaping @Sendable () -> Void) {
    let group = DispatchGroup()
    for _ in 1..<max(1, count) {
        group.enter()
        let thread = Thread {
            body()
            group.leave()
        }
        thread.stackSize = 8 << 20
        thread.start()
    }
    body()
    group.wait()
}
