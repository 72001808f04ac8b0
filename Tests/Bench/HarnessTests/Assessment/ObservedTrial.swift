import ProtocolKit
import Verification

@testable import Harness
@testable import LoadGeneration
@testable import Records

/// The observations of a store that gets a read and a write every 20 ms for 4 s, from the load's own recorder.
enum ObservedTrial {
    static let crash = ["1s kill 0", "2s restart 0"]

    /// - Parameter server: how an operation of a kind ends that is sent at a time in milliseconds; nil if none is.
    static func observations(
        faults: [String] = [], _ server: (_ kind: String, UInt64) -> Ending? = { _, _ in .answered }
    ) throws -> Observations {
        var plan = try RecordExamples.plan()
        plan.clients = 1
        plan.windowNanoseconds = .seconds(4)
        plan.arrival = .constant(perSecond: 100)
        plan.faults = try faults.map { try TimedFault(parsing: $0) }
        let kinds = ["get", "put"]
        var recorder = LoadRecorder(clients: 1, kinds: kinds)
        if !faults.isEmpty { recorder.availability = AvailabilityLedger(plan, kinds: kinds) }
        recorder.setbacks = PartialOutages()
        recorder.beginWindow(at: 0, nanoseconds: plan.windowNanoseconds)
        for step in 0..<400 {
            let time = UInt64.milliseconds(UInt64(10 * step))
            for fault in plan.faults where fault.afterNanoseconds == time {
                recorder.availability?.beginPeriod(since: fault.text, at: time)
            }
            guard let ending = server(kinds[step % 2], UInt64(10 * step)) else { continue }
            recorder.account.offered += 1
            recorder.ended(
                kind: step % 2, client: 0, ending: ending, intended: time, sent: time, received: time + 100_000)
        }
        recorder.closeAccounts()
        var seen = Observations(Measurements(plan: plan, programVersion: "0", started: .now()))
        recorder.figures().fill(&seen.measured)
        seen.measured.availability = recorder.availability?.records(windowEnd: plan.windowNanoseconds) ?? []
        seen.measured.disruptions = DisruptionRecord(
            outages: [], partialOutages: recorder.partialOutages, leaders: [], inDoubt: 0)
        seen.faults = plan.faults.map { FaultRecord(fault: $0.text, afterNanoseconds: $0.afterNanoseconds) }
        seen.history = HistoryObservation([JudgedProperty(property: "linearizable", verdict: .correct, basis: "")])
        seen.load = LoadObservation(isForeign: true)
        seen.load?.finalReads = .answered
        let silences = recorder.availability?.silencesByKind ?? []
        seen.load?.service = silences.compactMap { $0.service(windowNanoseconds: plan.windowNanoseconds) }
        seen.servers = ServerObservation()
        return seen
    }

    /// The same with a crash, and writes that are refused for a span of milliseconds.
    static func refusingWrites(_ span: Range<UInt64>, with ending: Ending = .failed(.rejected)) throws -> Observations {
        try observations(faults: crash) { kind, time in kind == "put" && span.contains(time) ? ending : .answered }
    }
}

extension Observations {
    var assessed: TrialRecord { Assessment.record(of: self) }

    var passes: Bool { RunJudgement([assessed], thresholds: [], isInterrupted: false) == .passed }
}
