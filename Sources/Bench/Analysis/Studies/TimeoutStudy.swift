import ProtocolKit
import Records

/// Needless elections against the outage after a crash, over several election timeouts.
package struct TimeoutStudy: Sendable {
    package struct Row: Sendable {
        /// The option's value.
        package var milliseconds: Int
        /// A trial in which the leader at most pauses, and one in which the leader is killed again and again.
        package var quiet: TrialRecord
        package var crashes: TrialRecord?

        package init(milliseconds: Int, quiet: TrialRecord, crashes: TrialRecord?) {
            (self.milliseconds, self.quiet, self.crashes) = (milliseconds, quiet, crashes)
        }

        /// The share of the quiet trial's operations that were answered. Its pauses make some late.
        package var answeredShare: Double {
            Double(quiet.arrivals.completed) / Double(max(1, quiet.arrivals.offered))
        }

        /// Whether the leader stayed, and served its clients, while nothing crashed.
        package var isStable: Bool { quiet.leaderLosses == 0 && answeredShare >= 0.99 }

        /// The median outage; nil unless every crash happened and service came back after each.
        package var outageNanoseconds: UInt64? {
            guard let crashes, crashes.faults.allSatisfy({ $0.failure == nil }),
                !crashes.outages.contains(where: \.isUnended)
            else { return nil }
            return crashes.medianOutage?.nanoseconds
        }
    }

    /// A recommended timeout is at least this many times the shortest one that was stable. A short trial misses rare
    /// delays.
    package static let margin = 2

    /// The round trips that etcd's tuning guide asks for. The Raft paper (§5.6) asks for an order of magnitude too.
    package static let ruleRoundTrips: UInt64 = 10

    package let option: String
    /// How long the leader pauses in the quiet trials, in nanoseconds.
    package let pauseNanoseconds: UInt64
    /// By rising timeout.
    package var rows: [Row] = []

    package init(option: String, pauseNanoseconds: UInt64) {
        (self.option, self.pauseNanoseconds) = (option, pauseNanoseconds)
    }

    /// The timeout that the makers' rule asks for, in nanoseconds.
    package static func rule(in surroundings: Surroundings) -> UInt64 {
        ruleRoundTrips * (surroundings.longestRoundTrip - 2 * surroundings.jitterNanoseconds)
    }

    package var ruleNanoseconds: UInt64 { rows.first.map { Self.rule(in: $0.quiet.plan.surroundings) } ?? 0 }

    /// The shortest timeout from which all were stable; nil if the longest wasn't.
    package var shortestStable: Row? { rows.reversed().prefix(while: \.isStable).last }

    /// The least timeout that the delays allow, in nanoseconds: the margin times a round trip with a usual sync, or a round
    /// trip with a slow sync or a pause if that is longer. A trial may be stable with less, because it met no slow sync or because
    /// heartbeats arrive evenly however long they travel.
    package var leastNanoseconds: UInt64 {
        guard let surroundings = rows.first?.quiet.plan.surroundings else { return 0 }
        let usual = surroundings.longestRoundTrip + surroundings.disk.latency.usualNanoseconds
        return max(
            UInt64(Self.margin) * usual, usual + max(surroundings.disk.latency.slowNanoseconds, pauseNanoseconds))
    }

    /// The shortest timeout that keeps both margins and the rule, and brought service back after every crash. A few outages vary too
    /// much to choose by their median.
    package var recommended: Row? {
        guard let shortest = shortestStable else { return nil }
        return rows.first { row in
            row.milliseconds >= Self.margin * shortest.milliseconds
                && UInt64(row.milliseconds) * 1_000_000 >= max(leastNanoseconds, ruleNanoseconds)
                && row.outageNanoseconds != nil
        }
    }

    /// The trials that the recommendation rests on.
    package var decisive: [TrialRecord] {
        guard let recommended else { return records }
        return [shortestStable?.quiet, recommended.quiet, recommended.crashes].compactMap(\.self)
    }

    package var records: [TrialRecord] { rows.flatMap { [$0.quiet] + [$0.crashes].compactMap(\.self) } }
}
