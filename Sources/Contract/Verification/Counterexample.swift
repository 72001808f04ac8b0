import UserText

/// Why a history is wrong, in a form a person can read: one line, and the few events that show it.
public struct Counterexample: Sendable, Hashable, Codable {
    /// One event of the window: something an actor did between two instants.
    public struct Event: Sendable, Hashable, Codable {
        /// The client or node, for example `c7`.
        public var actor: String
        /// The operation and its result, for example `get k3 → #12`.
        public var label: String
        /// When it began, in nanoseconds on the history's clock.
        public var startNanoseconds: UInt64
        /// When it ended, in nanoseconds on the history's clock; `nil` when it never did.
        public var endNanoseconds: UInt64?
        /// Whether this is the event that can't be explained; `nil` if it isn't marked as such.
        public var isOffender: Bool?
        /// The node whose answer completed the operation; nil if that isn't known.
        package var node: Int?

        /// An event of `actor` from `startNanoseconds` to `endNanoseconds` (`nil`: it never ended).
        public init(
            actor: String, label: String, startNanoseconds: UInt64, endNanoseconds: UInt64?, isOffender: Bool = false
        ) {
            self.actor = actor
            self.label = label
            self.startNanoseconds = startNanoseconds
            self.endNanoseconds = endNanoseconds
            self.isOffender = isOffender ? true : nil
        }

        /// The event, marked as the one that can't be explained.
        package var asOffender: Event {
            var marked = self
            marked.isOffender = true
            return marked
        }

        /// The actor with the node that answered it, for example `c2 at node 1`.
        package var actorAndNode: String { node.map { "\(actor) at node \($0)" } ?? actor }
    }

    /// A transaction of a dependency cycle, and why it must come before the next one.
    public struct Link: Sendable, Hashable, Codable {
        /// The transaction's name and steps. In a long cycle, a link may stand for many transactions.
        public var transaction: String
        /// The kind of dependency: `ww`, `wr`, `rw`, `real time` or `process`.
        public var dependency: String
        /// The observation that puts the transaction before the next one.
        public var reason: String

        /// Creates a link.
        public init(transaction: String, dependency: String, reason: String) {
            self.transaction = transaction
            self.dependency = dependency
            self.reason = reason
        }
    }

    /// A common kind of violation, which has a name that users know.
    package enum Symptom: String, Sendable, Codable {
        /// A read lacked a write that had been acknowledged, and no later read returned that write.
        case missedWrite = "missed write"
        /// A read returned a value after a newer one was known.
        case staleRead = "stale read"

        package var words: String {
            switch self {
            case .missedWrite: "a read missed an acknowledged write"
            case .staleRead: "a stale read returned an earlier state of its key"
            }
        }
    }

    /// One line that names the broken property and the place.
    public var summary: String
    /// The events of the smallest window found, in order of their start; may be empty if the summary is sufficient.
    public var events: [Event]
    /// Further lines, for example the balances that do not add up.
    public var notes: [String]
    /// The unit of the times, if not nanoseconds.
    public var unit: String?
    /// Transactions that must each come before the next, and the last before the first; nil without such a cycle.
    public var cycle: [Link]?
    package var symptom: Symptom?
    /// The start of a trial's window on the history's clock, which places its faults among the events.
    package var windowStartNanoseconds: UInt64?

    /// A counter-example; the events are put in order of start, then end, then actor.
    public init(summary: String, events: [Event] = [], notes: [String] = [], unit: String? = nil) {
        self.summary = summary
        self.unit = unit
        self.notes = notes
        self.events = events.sorted {
            ($0.startNanoseconds, $0.endNanoseconds ?? .max, $0.actor, $0.label)
                < ($1.startNanoseconds, $1.endNanoseconds ?? .max, $1.actor, $1.label)
        }
    }

    /// The summary, the events as a table with bars over an ordinal time axis, and the notes.
    ///
    /// The axis is ordinal: one column for each distinct instant, so that order and overlap, which are what matters, show
    /// whatever the durations are. `[` begins, `]` ends, `>` never ended. The event that can't be explained has an
    /// exclamation mark. A cycle takes the table's place.
    public var text: String {
        let links = cycle?.flatMap { ["  \($0.transaction)", "    ↓ \($0.dependency): \($0.reason)"] }
        return ([summary] + (links ?? EventTable(events: events, unit: unit ?? "ns").lines) + notes)
            .map(Printable.line).joined(separator: "\n")
    }
}

/// Lays out events as lines of plain text.
private struct EventTable {
    private static let offender = "!"
    var events: [Counterexample.Event]
    var unit: String

    var lines: [String] {
        guard let origin = events.map(\.startNanoseconds).min() else { return [] }
        let instants = Set(events.flatMap { [$0.startNanoseconds] + ($0.endNanoseconds.map { [$0] } ?? []) }).sorted()
        let header = ["actor", "operation", "from +\(unit)", "to +\(unit)", "order"]
        var rows = [header + [""]]
        for event in events {
            let end = event.endNanoseconds
            let bar = bar(
                from: rank(event.startNanoseconds, in: instants), to: end.map { rank($0, in: instants) }, instants.count
            )
            rows.append([
                event.actorAndNode, event.label, String(event.startNanoseconds - origin),
                end.map { String($0 >= origin ? $0 - origin : 0) } ?? "never", bar,
                event.isOffender == true ? Self.offender : "",
            ])
        }
        let widths = header.indices.map { column in rows.map { $0[column].count }.max() ?? 0 }
        return rows.map { row in
            var line = row.last == Self.offender ? "!" : " "
            for column in header.indices {
                let padding = String(repeating: " ", count: widths[column] - row[column].count)
                let isNumber = column == 2 || column == 3
                line += " " + (isNumber ? padding + row[column] : row[column] + padding)
            }
            while line.last == " " { line.removeLast() }
            return line
        }
    }

    private func rank(_ instant: UInt64, in instants: [UInt64]) -> Int {
        instants.firstIndex(of: instant) ?? 0
    }

    private func bar(from start: Int, to end: Int?, _ columns: Int) -> String {
        let lead = String(repeating: "  ", count: start)
        guard let end else { return lead + "[" + String(repeating: "-", count: 2 * (columns - start) - 1) + ">" }
        if end <= start { return lead + "|" }
        return lead + "[" + String(repeating: "-", count: 2 * (end - start) - 1) + "]"
    }
}
