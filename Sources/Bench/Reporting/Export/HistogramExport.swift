import Records
import Measurement
import UserText

/// Exports latency histograms in HdrHistogram's file formats.
public enum HistogramExport {
    /// A file in one of HdrHistogram's formats.
    public struct File: Sendable, Hashable {
        /// The file's name.
        public var name: String
        /// The file's contents.
        public var text: String
    }

    /// A trial's files: an interval log (`.hlog`) with a tag for each kind of operation, for latency from the intended
    /// start and for service time, after an untagged line for all kinds, which HdrHistogram's tools read by default; and a percentile spectrum in milliseconds (`.hgrm`) of the work that the throughput counts.
    public static func files(of record: TrialRecord) -> [File] {
        let stem = ResultsFolder.fileStem(of: record.plan)
        let seconds = Double(record.windowNanoseconds) / 1e9
        var log = HistogramLog(
            startWallNanoseconds: record.started.nanosecondsSince1970,
            comments: [
                "coordbench \(word(record.programVersion)), \(word(record.plan.variant)), seed \(record.plan.seed)",
                "Values in nanoseconds; untagged all kinds, KIND from the intended start, KIND.service from the actual send",
            ]
                + (record.operations.contains { $0.unserved != nil }
                    ? ["KIND.unserved: lower bounds for operations that were never served"] : []))
        let all = record.allOperations.latency
        log.append(all, startSeconds: 0, lengthSeconds: seconds)
        for operation in record.operations {
            log.append(operation.latency, tag: word(operation.kind), startSeconds: 0, lengthSeconds: seconds)
            if let service = operation.service {
                log.append(service, tag: "\(word(operation.kind)).service", startSeconds: 0, lengthSeconds: seconds)
            }
            if let unserved = operation.unserved {
                log.append(unserved, tag: "\(word(operation.kind)).unserved", startSeconds: 0, lengthSeconds: seconds)
            }
        }
        let useful = record.headline.latency
        // Three decimals of a millisecond would leave nothing of a lookup.
        let spectrum = useful.percentileSpectrumText(decimals: useful.value(atPercentile: 50) ?? 0 < 10_000 ? 6 : 3)
        return [File(name: "\(stem).hlog", text: log.text), File(name: "\(stem).hgrm", text: spectrum)]
    }

    /// Replaces the characters that would break a tag or a comment line.
    private static func word(_ text: String) -> String {
        Printable.line(String(text.map { $0 == "," || $0.isWhitespace ? "_" : $0 }))
    }
}
