import Foundation
import Harness
import Records
import UserText

/// Writes a run's progress as JSON lines, with units in the key names as in the CSV columns.
final class EventLines: LiveView {
    func show(_ moment: LiveMoment) {
        var event = LiveEvent("progress", moment.trial, of: moment.trials)
        event.elapsedSeconds = Self.seconds(moment.elapsedNanoseconds)
        event.leftSeconds = moment.leftNanoseconds.map(Self.seconds)
        if let progress = moment.progress {
            event.stage = progress.stage.rawValue
            event.measuredSeconds = Self.seconds(progress.elapsedNanoseconds)
            event.completed = progress.completed
            event.errors = progress.errors
            event.throughput = progress.perSecond
            event.p50 = progress.p50Nanoseconds.map { Double($0) }
            event.p99 = progress.p99Nanoseconds.map { Double($0) }
            event.fault = progress.fault
        }
        event.write()
    }

    func ended(_ moment: LiveMoment, _ record: TrialRecord) {
        var event = LiveEvent("trial_ended", record.plan, of: moment.trials)
        let row = MetricRow.whole(record)
        func number(_ name: String) -> Double? { Metric.named(name)?.number(in: row) }
        event.completed = record.allOperations.completed
        event.errors = record.allOperations.errorCount
        event.throughput = number("throughput_per_s")
        event.p50 = number("latency_p50_ns")
        event.p99 = number("latency_p99_ns")
        event.verdict = record.verdict.word
        event.isValid = record.validity.isValid
        event.write()
    }

    func ended(afterNanoseconds taken: UInt64) {
        var event = LiveEvent("run_ended")
        event.elapsedSeconds = Self.seconds(taken)
        event.write()
    }

    private static func seconds(_ nanoseconds: UInt64) -> Double { Double(nanoseconds / 1_000_000) / 1_000 }
}

/// A progress event, encoded as one line of JSON without its nil fields.
struct LiveEvent: Codable {
    /// `progress`, `trial_ended`, `run_ended`, or `note` for a message to people.
    var event: String
    var text: String?
    var trial: Int?
    var trials: Int?
    var system: String?
    var load: String?
    var stage: String?
    var elapsedSeconds: Double?
    var measuredSeconds: Double?
    var leftSeconds: Double?
    var completed: UInt64?
    var errors: UInt64?
    var throughput: Double?
    var p50: Double?
    var p99: Double?
    var fault: String?
    var verdict: String?
    var isValid: Bool?

    enum CodingKeys: String, CodingKey {
        case event, text, trial, trials, system, load, stage, completed, errors, fault, verdict
        case elapsedSeconds = "elapsed_s"
        case measuredSeconds = "measured_s"
        case leftSeconds = "left_s"
        case throughput = "throughput_per_s"
        case p50 = "latency_p50_ns"
        case p99 = "latency_p99_ns"
        case isValid = "valid"
    }

    init(_ event: String) { self.event = event }

    init(_ event: String, _ trial: PlannedTrial, of trials: Int?) {
        self.event = event
        self.trial = trial.number
        self.trials = trials
        system = trial.variant
        load = !trial.subject.hasUsers ? nil : trial.loadText
    }

    var line: String {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        return (try? encoder.encode(self)).map { String(decoding: $0, as: UTF8.self) } ?? ""
    }

    func write() { Terminal.draw(Printable.line(line) + "\n") }
}
