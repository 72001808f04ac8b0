import Measurement
import ProtocolKit
import Records
import Verification

@testable import Reporting

/// Records of one-second trials with chosen figures.
extension TrialRecord {
    /// A correct and valid trial, whose latency is 100 µs throughout.
    static func made(
        _ name: String, rate: Double = 10_000, family: SystemDescriptor.Family = .consensus,
        subject: PlannedTrial.Subject = .cluster, nodes: Int = 3, mix: String = "put",
        proving properties: [String] = ["linearizable"], extras: [String: Double] = [:],
        change: (inout PlannedTrial) -> Void = { _ in }
    ) -> TrialRecord {
        var record = Fixtures.record(1, name, subject: subject, family: family, nodes: nodes, mix: mix, change: change)
        record.windowNanoseconds = 1_000_000_000
        var latency = LatencyHistogram()
        latency.record(100_000, count: UInt64(rate))
        record.operations = [
            OperationRecord(kind: record.plan.workload.mix.kinds[0], completed: UInt64(rate), latency: latency)
        ]
        record.verdicts = properties.map { JudgedProperty(property: $0, verdict: .correct, basis: "made up") }
        for (name, value) in extras { record.setExtra(name, value) }
        return record
    }

    /// The trial as measured in eight blocks, whose throughputs are its own times these factors, repeated.
    func inTurns(_ factors: [Double] = [1], firstTrial: Int = 1) -> TrialRecord {
        var record = self
        let rate = Double(operations[0].completed)
        record.blocks = BlockRecord(
            firstTrial: firstTrial, throughputs: (0..<8).map { rate * factors[$0 % factors.count] })
        return record
    }

    func with(_ change: (inout TrialRecord) -> Void) -> TrialRecord {
        var record = self
        change(&record)
        return record
    }

    func judged(_ verdict: Verdict) -> TrialRecord { with { $0.verdicts[0].verdict = verdict } }

    var violated: TrialRecord { judged(.violated(Counterexample(summary: "both inside"))) }

    /// The trial with a fault after 300 ms, an outage, and a restart after 800 ms.
    func struck(_ planned: String, as fault: String, role: String?, outage: UInt64) throws -> TrialRecord {
        var record = self
        record.plan.faults = try ["300ms \(planned)", "800ms restart"].map { try TimedFault(parsing: $0) }
        record.faults = [
            FaultRecord(fault: fault, afterNanoseconds: 300_000_000),
            FaultRecord(fault: "restart 0", afterNanoseconds: 800_000_000),
        ]
        record.faults[0].role = role
        record.availability = [
            AvailabilityRecord(
                side: "all", since: fault, fromNanoseconds: 300_000_000, toNanoseconds: 800_000_000, clients: 1,
                kinds: [], longestSilenceNanoseconds: outage, servedShare: 0.5)
        ]
        return record
    }
}

extension [TrialRecord] {
    var results: LoadedResults {
        var run = Fixtures.run
        run.plannedTrials = count
        return LoadedResults(path: "example", run: run, records: self)
    }

    /// All sentences of all topics, and those about faults.
    var sentences: [String] {
        Answers(results).topics.flatMap(\.sentences) + FaultEffects.sentences(for: self).map(\.text)
    }
}
