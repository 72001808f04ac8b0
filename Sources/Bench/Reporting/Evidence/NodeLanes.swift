import ProtocolKit
import Records
import Verification

/// The course of a trial with a defect, node by node. Times are seconds from the window's start.
struct NodeLanes {
    /// A time in which a fault was in force on a node.
    private struct Span {
        enum State: String { case down, paused, cut = "cut off", slow = "bad link" }

        let node: Int
        let state: State
        let from: Double
        var until: Double?
    }

    private static let laneHeight = 62.0
    private static let mostLanes = 16

    private let record: TrialRecord
    private let evidence: EvidenceRecord

    init(_ record: TrialRecord, _ evidence: EvidenceRecord) {
        self.record = record
        self.evidence = evidence
    }

    var nodes: Range<Int> { 0..<min(max(0, record.plan.nodes), Self.mostLanes) }

    private var faults: [(time: Double, fault: Fault)] {
        record.allFaults.compactMap { own in
            guard let time = own.happenedAfterNanoseconds, let fault = own.form else { return nil }
            return (Double(time) / 1e9, fault)
        }
    }

    /// The operations of the counter-example, each at its end.
    private var operations: [(time: Double, event: Counterexample.Event)] {
        guard let example = record.verdict.counterexample, let start = example.windowStartNanoseconds else { return [] }
        return example.events.map { ((Double($0.endNanoseconds ?? $0.startNanoseconds) - Double(start)) / 1e9, $0) }
    }

    /// A node's own lines, between its faults, its times as the leader and its wrong answers.
    func text(of node: Int) -> String {
        var lines: [(time: Double, text: String)] = []
        for (time, fault) in faults where fault.concerns(node) {
            lines.append((time, "▶ fault: \(fault)"))
        }
        for leader in evidence.leaders where leader.node == node {
            lines.append(
                (Double(leader.afterNanoseconds) / 1e9, "▶ seen to lead" + (leader.term.map { " in term \($0)" } ?? ""))
            )
        }
        for (time, event) in operations where event.node == node {
            let label = ViolationStory(record)?.label(of: event, keepingNumbers: true) ?? event.label
            lines.append(
                (time, "▶ \(event.isOffender == true ? "WRONG answer" : "answer") to \(event.actor): \(label)"))
        }
        lines += evidence.lines.filter { $0.node == node }.map { (Double($0.afterNanoseconds) / 1e9, "  " + $0.text) }
        return lines.sorted { $0.time < $1.time }.map { time, text in
            let number = HumanUnits.fixed(time, 3)
            return String(repeating: " ", count: max(0, 7 - number.count)) + "\(number) s  \(text)"
        }.joined(separator: "\n")
    }

    private var spans: [Span] {
        var all: [Span] = []
        for (time, fault) in faults {
            var named = fault.nodes.map { Int($0.rawValue) }
            func end(_ states: Span.State..., everywhere: Bool = false) {
                for place in all.indices
                where states.contains(all[place].state) && (everywhere || named.contains(all[place].node)) {
                    all[place].until = all[place].until ?? time
                }
            }
            func begin(_ state: Span.State) { all += named.map { Span(node: $0, state: state, from: time) } }
            switch fault {
            case .restart, .resume: end(.down, .paused)
            case .heal: end(.cut, .slow, everywhere: true)
            case .pause: begin(.paused)
            case .partition:
                end(.cut, .slow, everywhere: true)
                begin(.cut)
            case .oneWay, .delay:
                named.removeAll { node in all.contains { $0.node == node && $0.state == .slow && $0.until == nil } }
                begin(.slow)
            case .kill, .killAt, .wipe, .syncError, .diskFull:
                end(.paused)
                begin(.down)
            default: break
            }
        }
        return all
    }

    var chart: Chart {
        let window = Double(record.windowNanoseconds) / 1e9
        let length = max(window, operations.map(\.time).max() ?? 0, 0.001) * 1.02
        let share = { (time: Double) in min(1, max(0, time / length)) }
        let hasClients = operations.contains { $0.event.node.map(nodes.contains) != true }
        let names = nodes.map { "node \($0)" } + (hasClients ? ["clients"] : [])
        let middle = { (lane: Int?) in (Double(min(lane ?? .max, nodes.count)) + 0.6) * Self.laneHeight }
        var canvas = Canvas(height: Double(names.count) * Self.laneHeight + 30)
        canvas.gutter = 64
        for (lane, name) in names.enumerated() {
            canvas.text(name, -0.01, middle(lane) + 4, "n e")
            canvas.line(0, middle(lane), 1, middle(lane), "z")
        }
        for span in spans where nodes.contains(span.node) {
            let (from, until) = (share(span.from), share(span.until ?? window))
            canvas.box(
                from, middle(span.node) - 10, max(until, from + 0.004), height: 20,
                span.state == .down ? "f7" : span.state == .paused ? "f3" : "f6", " opacity=\".45\"")
            if until - from > 0.07 { canvas.text(span.state.rawValue, (from + until) / 2, middle(span.node) + 4, "m") }
        }
        for leader in evidence.leaders where nodes.contains(leader.node) {
            let place = share(Double(leader.afterNanoseconds) / 1e9)
            canvas.dot(place, middle(leader.node), radius: 5, "d")
            canvas.mark(leader.term.map { "term \($0)" } ?? "leads", place, middle(leader.node) - 15, "d")
        }
        for (time, event) in operations {
            let isWrong = event.isOffender == true
            let style = isWrong ? "bad" : event.endNanoseconds == nil ? "doubt" : "good"
            canvas.dot(share(time), middle(event.node), radius: isWrong ? 6 : 4, style)
            if isWrong { canvas.mark("wrong", share(time), middle(event.node) + 23, "bad n") }
        }
        for step in 0...4 {
            canvas.mark("\(HumanUnits.fixed(length * Double(step) / 4, 1)) s", Double(step) / 4, canvas.height - 6, "t")
        }
        return Chart(
            title: "The nodes over time",
            remark:
                "Bars are faults: grey for down, purple for paused, brown for links. A blue dot shows a node that led when asked."
                + (operations.isEmpty
                    ? "" : " The other dots are the operations above: red if wrong, amber if unanswered."),
            drawing: .canvas(canvas))
    }
}

extension Fault {
    /// Faults of clients and of the network concern every node.
    fileprivate func concerns(_ node: Int) -> Bool {
        if case .client = self { return true }
        return isPartition || self == .heal || nodes.contains(NodeID(UInt32(node)))
    }
}
