import Measurement
import Records

/// The configuration shared by all data in a calibration folder.
package struct ErrorRateSubject: RecordFile {
    package static let currentSchema = "coordbench.error-rates/2"
    package var schema = ErrorRateSubject.currentSchema
    /// The trial to repeat.
    package var plan: PlannedTrial
    /// The approximate length of a turn.
    package var turnNanoseconds: UInt64
    package var host: HostFacts
    package var slowdowns: PlantedSlowdowns
    /// The gate's metrics in the syntax of ``ComparedMetric``.
    package var metrics: [String]

    package init(
        plan: PlannedTrial, turnNanoseconds: UInt64, host: HostFacts, slowdowns: PlantedSlowdowns, metrics: [String]
    ) {
        (self.plan, self.turnNanoseconds, self.host) = (plan, turnNanoseconds, host)
        (self.slowdowns, self.metrics) = (slowdowns, metrics)
    }
}
