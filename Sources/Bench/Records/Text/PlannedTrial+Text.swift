import ProtocolKit

extension PlannedTrial {
    /// The load in a few words: `16 × 1 closed`, `16 × 4 at 5000/s poisson`.
    public var loadText: String {
        if let population {
            return "\(population.map { "\($0)" }.joined(separator: " + ")), × \(inFlight) closed"
        }
        return switch arrival {
        case .closed(let think):
            "\(clients) × \(inFlight) closed"
                + (think > 0 ? ", think \(thinkLawName)\(Quantity.describe(nanoseconds: think))" : "")
        case .constant(let rate), .poisson(let rate), .burst(_, let rate):
            "\(clients) × \(inFlight) at \(Self.plain(rate))/s \(arrivalName)"
                + (search.map { ", searching for \($0.objective)" } ?? "")
        case .trace(let trace): "\(clients) × \(inFlight) as in \(trace.path)"
        }
    }

    /// `exponential ` or `uniform ` before a drawn think time, nothing before a fixed one.
    public var thinkLawName: String {
        switch thinkLaw {
        case .constant, nil: ""
        case .exponential: "exponential "
        case .uniform: "uniform "
        }
    }

    /// The trial in one line, for progress.
    public var line: String {
        ([subjectAndLoad] + [capacity.map { "capacity \($0)" }, retryText.map { "retry \($0)" }].compactMap(\.self))
            .joined(separator: ", ")
    }

    /// The users' policy, in a trial about retries or overload; otherwise nil.
    package var retryText: String? { retry?.description ?? capacity.map { _ in "none" } }

    private var subjectAndLoad: String {
        switch subject {
        case .cluster:
            "\(variant), \(nodes) \(nodes == 1 ? "node" : "nodes"), \(setsDurability ? durability.rawValue + ", " : "")\(loadText)"
                + (runsInSimulator ? ", simulated" : "")
        case .external: "\(variant) at \(connect.joined(separator: ", ")), \(loadText)"
        case .threads: "\(variant), \(threadText)"
        case .function: "\(variant), \(nodes) nodes, \(workload.keyCount) keys" + (runsThreads ? ", \(threadText)" : "")
        }
    }

    var threadText: String { "\(clients) \(clients == 1 ? "thread" : "threads")" }

    private static func plain(_ rate: Double) -> String {
        rate == rate.rounded() && rate < 1e15 ? "\(Int(rate))" : "\(rate)"
    }
}
