import Analysis
import ByteCoding
import Gates
import Harness
import Measurement
import ProtocolKit
import Records
import Simulation
import SystemFiles
import Systems
import Verification
import Workload

extension FuzzTarget {
    /// Files that people write and files that the program has written.
    static let files: [FuzzTarget] = [
        record("file/trial", TrialRecord.self),
        record("file/run", RunRecord.self),
        record("file/comparison", ComparisonOutcome.self),
        FuzzTarget("file/scenario") { region throws(FuzzFailure) in
            let plan = unlessRefused {
                try Plan([try ScenarioFile.parse(try yaml(region), path: "scenario.yaml")], catalogue: .all)
            }
            guard let plan else { return false }
            _ = plan.estimatedNanoseconds
            return true
        },
        FuzzTarget("file/system") { region throws(FuzzFailure) in
            unlessRefused { try SystemFile.parse(try yaml(region), path: "mine.yaml") } != nil
        },
        FuzzTarget("file/gate") { region throws(FuzzFailure) in
            unlessRefused { try GateFile.parse(try yaml(region), path: "gate.yaml", catalogue: .all) } != nil
        },
        FuzzTarget("file/arrivals") { region throws(FuzzFailure) in
            guard let trace = unlessRefused({ try ArrivalTrace(parsing: Array(region), name: "trace") }) else {
                return false
            }
            let written = trace.starts.map { "\($0)ns\n" }.joined()
            guard try readBack("a trace", { try ArrivalTrace(parsing: Array(written.utf8), name: "trace") }) == trace
            else { throw FuzzFailure("a trace of \(trace.starts.count) arrivals changed in a round trip") }
            return true
        },
        FuzzTarget("file/regions") { region throws(FuzzFailure) in
            unlessRefused { try RegionMatrix(parsing: string(region), name: "regions") } != nil
        },
        FuzzTarget("file/baseline") { region throws(FuzzFailure) in
            guard let baseline = unlessRefused({ try Baseline(parsing: string(region), path: "baseline") }) else {
                return false
            }
            let written = baseline.text
            guard try readBack("a baseline", { try Baseline(parsing: written, path: "baseline") }).text == written
            else {
                throw FuzzFailure("a baseline of \(baseline.figures.count) figures changed in a round trip")
            }
            return true
        },
        FuzzTarget("file/histogram") { region throws(FuzzFailure) in
            guard let histogram = unlessRefused({ try LatencyHistogram(encoded: Array(region)) }) else { return false }
            let written = histogram.encodedV2()
            guard try readBack("a histogram", { try LatencyHistogram(encoded: written) }).encodedV2() == written else {
                throw FuzzFailure("a histogram of \(histogram.totalCount) values changed in a round trip")
            }
            return true
        },
    ]

    /// Histories of other stores, read and judged.
    static let histories: [FuzzTarget] = HistoryModel.allCases.map { model in
        FuzzTarget("history/\(model.rawValue)") { region throws(FuzzFailure) in
            var rest = Array(region)
            let history = unlessRefused {
                try HistoryReader(model: model, limit: 100_000).read { () throws(HistoryError) -> [UInt8] in
                    defer { rest = [] }
                    return rest
                }
            }
            guard let history else { return false }
            guard history.obstacle == nil else { return true }
            let budget = LinearizabilityChecker.Budget(time: .milliseconds(50), memoBytes: 1 << 20)
            _ = ConsistencyChecker.judge(history: history.operations, model: .linearizable, budget: budget)
                .verdict(names: history.names)
            return true
        }
    }

    private struct NotText: Error {}

    /// The text of a file, as ``ScenarioFile`` reads it from disk.
    private static func yaml(_ region: UnsafeRawBufferPointer) throws -> String {
        guard let text = String(validating: region, as: UTF8.self) else { throw NotText() }
        return text
    }

    private static func record<Record: RecordFile>(_ name: String, _ type: Record.Type) -> FuzzTarget {
        FuzzTarget(name) { region throws(FuzzFailure) in
            guard let record = unlessRefused({ try Record.decode(Array(region), path: name) }) else { return false }
            let written = try readBack("a record") { try record.encoded() }
            let again = try readBack("a record") { try Record.decode(written, path: name).encoded() }
            guard again == written else { throw FuzzFailure("a record changed in a round trip") }
            return true
        }
    }
}
