/// The largest input of each kind. `Documentation/reference/limits.md` is generated from them.
package struct InputLimit: Sendable {
    /// The limited input, as the subject of a sentence.
    package let subject: String
    /// The most bytes, after unpacking.
    package let bytes: Int

    package static let settings = InputLimit(subject: "a scenario, system, gate or workload file", bytes: 256 << 10)
    package static let regionMatrix = InputLimit(subject: "a region matrix", bytes: 1 << 20)
    package static let trace = InputLimit(subject: "a trace", bytes: 256 << 20)
    package static let baseline = InputLimit(subject: "a baseline", bytes: 64 << 20)
    package static let record = InputLimit(subject: "a record of a run or trial", bytes: 512 << 20)
    package static let calibration = InputLimit(subject: "a file of a calibration", bytes: 64 << 20)
    package static let key = InputLimit(subject: "a key", bytes: 64 << 10)
    package static let line = InputLimit(subject: "a line or value", bytes: 1 << 20)

    package static let all = [settings, regionMatrix, trace, baseline, record, calibration, key, line]

    /// The limit as people write it: `256 KiB`.
    package var size: String { bytes >= 1 << 20 ? "\(bytes >> 20) MiB" : "\(bytes >> 10) KiB" }

    /// `a trace may have at most 256 MiB`
    package var sentence: String { "\(subject) may have at most \(size)" }
}
