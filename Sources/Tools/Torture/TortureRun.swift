import Harness
import LoadGeneration
import Measurement

/// Tries to make coordbench's own servers lose, duplicate or wrongly refuse operations.
package enum TortureRun {
    package struct Summary: Sendable {
        package var tally = TortureTally()
        /// The violations found, each with its round and log folder.
        package var findings: [String] = []
    }

    /// Runs rounds until the time is over or a stop is requested.
    ///
    /// - Parameter progress: gets a line after each round.
    package static func run(
        _ options: TortureOptions, _ interruption: Interruption, progress: (String) -> Void
    ) throws -> Summary {
        var summary = Summary()
        let end = MonotonicClock.now() + options.nanoseconds
        var number = 0
        while number == 0 || MonotonicClock.now() < end, !interruption.isRequested {
            var round = try TortureRound(
                options.variants[number % options.variants.count], options: options,
                seed: options.seed + UInt64(number), interruption)
            let outcome = try round.run()
            number += 1
            summary.tally += outcome.tally
            progress("\(outcome.title): \(outcome.tally[.command]) commands, \(outcome.findings.count) findings")
            guard let folder = outcome.folder else { continue }
            summary.findings.append(Self.text(of: outcome, in: folder))
        }
        return summary
    }
    /// The maximum number of findings printed per round, since one bug often causes many.
    private static let shown = 5

    private static func text(of outcome: TortureRound.Outcome, in folder: String) -> String {
        let more = outcome.findings.count > shown ? ["and \(outcome.findings.count - shown) more"] : []
        return (["\(outcome.title); \(folder) has its logs:"] + outcome.findings.prefix(shown) + more)
            .joined(separator: "\n    ")
    }
}
