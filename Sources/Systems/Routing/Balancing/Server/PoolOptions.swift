import Glibc
import ProtocolKit
import Workload

/// The options that all balancers share: the servers, and what a balancer does about those that fail.
struct PoolOptions: Sendable {
    enum Law: String, CaseIterable {
        case constant, exponential
        case heavyTailed = "heavy-tailed"
    }

    /// The shape of the heavy tail: a Pareto distribution with a mean, and without a variance.
    private static let paretoShape = 1.5
    /// The longest service time, in multiples of the distribution's lower bound.
    private static let paretoBound = 1_000.0

    let law: Law
    let meanNanoseconds: UInt64
    private let workers: Int
    private let weights: [Int]
    let queueBound: Int
    let ejectAfter: Int
    let ejectNanoseconds: UInt64
    let fault: BalancerFault?

    init(_ options: inout OptionReader) {
        law = options.choice("service", default: .exponential, "the distribution of a request's service time")
        meanNanoseconds = .microseconds(
            UInt64(options.integer("service-us", 0...10_000_000, default: 5_000, "mean service time in microseconds")))
        workers = options.integer("workers", 1...1_024, default: 1, "requests that a server serves at once")
        weights =
            options.integers("weights", 1...100, or: "equal", "multiples of the servers' workers, repeated in turn")
            ?? [1]
        queueBound = options.integer(
            "queue", 0...1_000_000, default: 10_000, "requests that may wait at a server; more are refused")
        ejectAfter = options.integer(
            "eject-after", 0...1_000, default: 0, "failures in a row after which a server is left out; 0: never")
        ejectNanoseconds = options.timeout(
            "eject-ms", 1...600_000, default: 1_000, "how long a failing, dead or departed server is left out")
        fault = options.plantedFault()
    }

    func weight(of server: Int) -> Int { weights[server % weights.count] }

    func workers(of server: Int) -> Int { workers * weight(of: server) }

    /// Draws a service time in nanoseconds.
    func draw(_ random: inout SeededGenerator) -> Double {
        let mean = Double(meanNanoseconds)
        switch law {
        case .constant: return mean
        case .exponential: return random.exponential(mean: mean)
        case .heavyTailed:
            let (shape, bound) = (Self.paretoShape, Self.paretoBound)
            let mass = 1 - pow(bound, -shape)
            let ownMean = shape / (shape - 1) * (1 - pow(bound, 1 - shape)) / mass
            return mean / ownMean * pow(1 - random.unitInterval() * mass, -1 / shape)
        }
    }
}

/// Planted faults that each disable one rule, to test the checkers.
enum BalancerFault: String, PlantedFault {
    case reuseTag = "reuse-tag: a late answer is never taken for that of a later request"
    case forgetRequest = "forget-request: a request ends when its connection does"
    case idleWorker = "idle-worker: no request waits while a worker is free"
}
