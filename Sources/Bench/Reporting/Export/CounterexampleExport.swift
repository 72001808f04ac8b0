import Records
import Verification

/// The drawings of a trial's violations.
public enum CounterexampleExport {
    /// A drawing, for the subfolder `ResultsFolder.counterexamples`.
    public struct File: Sendable {
        /// The file's name, from the trial and the property.
        public var name: String
        /// The drawing as SVG.
        public var text: String
    }

    /// A drawing for each violated property whose counter-example has events.
    public static func files(of record: TrialRecord) -> [File] {
        record.verdicts.compactMap { judged in
            guard let example = judged.verdict.counterexample, !example.events.isEmpty else { return nil }
            return File(name: name(of: judged.property, in: record), text: example.svg)
        }
    }

    static func name(of property: String, in record: TrialRecord) -> String {
        let word = String(property.map { $0.isASCII && ($0.isLetter || $0.isNumber) ? $0 : "-" })
        return "\(ResultsFolder.fileStem(of: record.plan))-\(word).svg"
    }
}
