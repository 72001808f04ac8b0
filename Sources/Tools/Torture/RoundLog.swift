import Measurement
import Synchronization

/// Collects what the threads of one round did and found.
final class RoundLog: Sendable {
    private static let bound = 20_000

    struct Content {
        var tally = TortureTally()
        var events: [String] = []
        var findings: [String] = []
    }

    private let started = MonotonicClock.now()
    private let content = Mutex(Content())

    func count(_ deed: TortureTally.Deed, _ times: Int = 1) {
        content.withLock { $0.tally[deed] += times }
    }

    /// Adds an event, with the time since the round began.
    func note(_ event: String) {
        let line = line(event)
        content.withLock { if $0.events.count < Self.bound { $0.events.append(line) } }
    }

    func find(_ finding: String) {
        let line = line(finding)
        content.withLock {
            if $0.findings.count < 100 { $0.findings.append(line) }
            $0.events.append("FOUND: \(line)")
        }
    }

    private func line(_ text: String) -> String {
        let milliseconds = (MonotonicClock.now() - started) / 1_000_000
        return "\(milliseconds) ms: \(text)"
    }

    var hasFindings: Bool { content.withLock { !$0.findings.isEmpty } }

    var all: Content { content.withLock { $0 } }
}
