import ProtocolKit
import Workload

extension TrialSetting {
    /// The users, and when they start operations.
    package static let ofArrivals: [TrialSetting] = [
        population, clients, inFlight, threads, think, rate, arrival, shape,
    ]

    package static let population = TrialSetting(
        name: "population", appliesTo: \.hasUsers, reading: .init { $0.workload(UserGroup.init(parsing:)) },
        help:
            "A group of clients with its own workload, such as '12 mix get think 1ms'. Repeatable.",
        example: "12 mix get, 4 mix put think 5ms", number: .several, keepsCommas: true, isLoad: true,
        values: { $0.population?.map { "\($0)" } ?? [] })

    package static let clients = TrialSetting(
        name: "clients", reading: .init(into: \.clients) { $0.count(1...UserGroup.mostClients) },
        help: "Client connections, or the threads of a thread lock or a ring. 1..64 doubles from 1 to 64.",
        usual: "16, 4 for thread locks, or 1 for rings",
        example: "1, 16, 64",
        isLoad: true,
        values: { $0.population == nil ? ["\($0.clients)"] : [] },
        cell: { trial in
            if trial.runsThreads { return [trial.threadText] }
            return trial.subject.hasUsers ? [trial.loadText] : []
        },
        column: .number("clients", .number, .neither, .setting, "Client connections, or threads.") {
            $0.plan.subject.hasUsers || $0.plan.runsThreads ? Double($0.plan.clients) : nil
        })

    package static let inFlight = TrialSetting(
        name: "in-flight", appliesTo: \.hasConnections, reading: .init(into: \.inFlight) { $0.count(1...4096) },
        help: "Operations in flight per client: the depth of its pipeline.", usual: "1", example: "1, 16", isLoad: true,
        values: { ["\($0.inFlight)"] },
        column: .number(
            "in_flight", .number, .neither, .setting, "Maximum operations in flight per client."
        ) { !$0.plan.subject.hasUsers ? nil : Double($0.plan.inFlight) })

    package static let threads = TrialSetting(
        name: "threads", appliesTo: \.hasConnections, reading: .init { $0.count(1...256) },
        help:
            "Threads that make the load, on each rank; fewer if not every one would have a client.",
        usual: "1", example: "1, 4", isLoad: true, values: { $0.threads.map { ["\($0)"] } ?? [] },
        cell: { $0.generatorText.map { [$0] } ?? [] })

    package static let think = TrialSetting(
        name: "think", appliesTo: \.hasUsers, reading: .init { $0.think },
        help: "Pause between a user's operations in a closed loop: 1ms, exponential:1ms, uniform:1ms..3ms.",
        usual: "0s, or 200ns for threads", example: "0s, 1ms, exponential:1ms, uniform:1ms..3ms", isLoad: true,
        values: { trial in
            guard case .closed(let mean) = trial.arrival else { return [] }
            if let law = trial.thinkLaw { return ["\(law)"] }
            return mean > 0 ? [DurationText.write(mean)] : []
        },
        cell: { trial in
            guard trial.subject.hasThreads, case .closed(let mean) = trial.arrival, mean > 0 else { return [] }
            return ["think \(Quantity.describe(nanoseconds: mean))"]
        })

    package static let rate = TrialSetting(
        name: "rate", appliesTo: \.hasConnections, reading: .init { $0.rate },
        help: "Run an open loop at this rate, such as 5000 or 20k/s. The default is a closed loop.",
        example: "5000, 20k/s", isLoad: true,
        values: { trial in
            switch trial.arrival {
            case .closed: []
            case .constant(let rate), .poisson(let rate), .burst(_, let rate): [MetricText.number(rate)]
            case .trace(let trace): trace.isScaled ? [MetricText.number(trace.perSecond)] : []
            }
        },
        column: .number(
            "offered_per_s", .perSecond, .neither, .setting, "The open loop's rate, all kinds together."
        ) {
            $0.plan.offeredPerSecond
        })

    package static let arrival = TrialSetting(
        name: "arrival", appliesTo: \.hasUsers, reading: .init { $0.arrival },
        help:
            "How operations arrive: closed, constant, poisson, burst:100 (100 at once) or trace:FILE "
            + "(recorded).",
        usual: "constant with --rate, closed without",
        example: "closed, constant, poisson, burst:100, trace:arrivals.txt", isLoad: true,
        values: { trial in
            switch trial.arrival {
            case .closed: []
            case .trace(let trace): ["trace:\(trace.path)"]
            default: [trial.arrivalName]
            }
        },
        column: .text(
            "arrival", .setting,
            "`closed` loop, or open loop: `constant`, `poisson`, `burst:N` (N at once) or a recorded `trace`."
        ) { !$0.plan.subject.hasUsers ? nil : $0.plan.arrivalName })

    package static let shape = TrialSetting(
        name: "shape", appliesTo: \.hasConnections, reading: .init { $0.workload(RateShape.init(parsing:)) },
        help:
            "How an open loop's rate varies: steady, ramp:0.1..1, steps:0.25,0.5,1, spike:5@0.5+0.1, "
            + "sine:0.5x3.",
        usual: "steady", example: "steady, ramp:0.1..1, steps:0.25,0.5,1, spike:5@0.5+0.1, sine:0.5x3",
        keepsCommas: true, isLoad: true,
        values: { $0.shape == .steady ? [] : ["\($0.shape)"] },
        cell: { trial in
            guard trial.subject.hasConnections else { return [] }
            var words = trial.shape == .steady ? [] : ["\(trial.shape)"]
            if case .burst(let size, _) = trial.arrival { words.append("bursts of \(size)") }
            if case .trace(let trace) = trial.arrival {
                words.append("trace \(String(trace.fingerprint, radix: 16))")
            }
            return words
        })
}

/// A value of ``TrialSetting/arrival``. With a rate it becomes a trial's `Arrival`.
package enum ArrivalLaw: Sendable, Hashable {
    /// The next operation starts when the last has ended.
    case closed
    case constant
    case poisson
    /// Evenly spaced bursts of this many operations.
    case burst(Int)
    case trace(String)
}
