/// A judge of a promise that replicas end up with the values that were written.
package protocol ConvergingJudge {
    /// Whether the promise lets a node lack another's write for any time, so that no history shows its loss.
    var awaitsConvergence: Bool { get }

    /// Says how the reads since a time show that the replicas haven't converged; nil if they have.
    func divergence(ofReadsSince start: UInt64, faults: FaultTimes, receipts: [StakeReceipt], isReplicated: Bool)
        -> String?
}

package enum ConvergenceTimes {
    /// The time in which a write is expected to reach all replicas.
    package static let spreadNanoseconds: UInt64 = 2_000_000_000
}

/// The answer to a staked write, or to a read of its key. Its client and its time name that operation in the history.
package struct StakeReceipt: Sendable, Equatable {
    package var client: Int
    package var time: UInt64
    /// The node that gave it; nil if the driver doesn't say.
    package var node: Int?
    /// A number that it shares with like writes through the other nodes, if they were made to test a fault.
    package var test: Int?

    package init(client: Int, time: UInt64, node: Int?, test: Int? = nil) {
        self.client = client
        self.time = time
        self.node = node
        self.test = test
    }
}

/// When a trial's faults could keep a write from spreading, or destroy it.
package struct FaultTimes: Sendable, Equatable {
    /// The time in which a node has died.
    package struct Crash: Sendable, Equatable {
        package var node: Int
        package var span: ClosedRange<UInt64>

        package init(of node: Int, in span: ClosedRange<UInt64>) {
            self.node = node
            self.span = span
        }
    }

    /// The time in which messages were late, and by how much at most.
    package struct Delay: Sendable, Equatable {
        package var nanoseconds: UInt64
        package var span: ClosedRange<UInt64>

        package init(of nanoseconds: UInt64, in span: ClosedRange<UInt64>) {
            self.nanoseconds = nanoseconds
            self.span = span
        }
    }

    /// When a node was dead or paused, or a link was cut. They are in order, and don't overlap.
    package var disturbances: [ClosedRange<UInt64>]
    /// The same for each node's times without any peer that it could reach.
    package var isolations: [Int: [ClosedRange<UInt64>]] = [:]
    package var crashes: [Crash]
    /// When the first of the user's commands began. From then on, links may be cut without a sign.
    package var firstCommand: UInt64?
    package var delays: [Delay] = []

    package init(disturbances: [ClosedRange<UInt64>] = [], crashes: [Crash] = [], firstCommand: UInt64? = nil) {
        self.disturbances = disturbances
        self.crashes = crashes
        self.firstCommand = firstCommand
    }

    /// Whether a write has had more than some time to spread between two moments.
    ///
    /// - Parameter node: the one from which it had to reach any peer; nil if it had to reach all.
    package func hasCalm(of nanoseconds: UInt64, from start: UInt64, to end: UInt64, at node: Int? = nil) -> Bool {
        guard start < end else { return false }
        let spans = node.map { isolations[$0] ?? [] } ?? disturbances
        let disturbed = Self.length(of: spans, within: start...end)
        let hindered = Self.length(of: spans + delays.map(\.span), within: start...end)
        // An exchange between replicas may need a connection, a question and the data.
        let lost = min(hindered, disturbed + 6 * longestDelay(within: start...end))
        return end - start - lost > nanoseconds
    }

    package func longestDelay(within span: ClosedRange<UInt64>) -> UInt64 {
        delays.filter { $0.span.overlaps(span) }.map(\.nanoseconds).max() ?? 0
    }

    /// The time that some spans cover together.
    private static func length(of spans: [ClosedRange<UInt64>], within limits: ClosedRange<UInt64>) -> UInt64 {
        var length: UInt64 = 0
        var covered = limits.lowerBound
        for span in spans.map({ $0.clamped(to: limits) }).sorted(by: { $0.lowerBound < $1.lowerBound }) {
            guard span.upperBound > covered else { continue }
            length += span.upperBound - max(covered, span.lowerBound)
            covered = span.upperBound
        }
        return length
    }
}
