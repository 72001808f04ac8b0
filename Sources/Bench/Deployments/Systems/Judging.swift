import ProtocolKit
import Workload

/// A system's promise, and the abilities of the judge that checks it under a workload.
package struct Judging {
    package let promise: any ServicePromise
    /// Whether the history can be judged in pieces.
    package let canSettle: (WorkloadOptions) -> Bool
    /// Whether the keys can be judged apart.
    package let isLocalToKeys: (WorkloadOptions) -> Bool
    package let exporter: (any ExportingJudge.Type)?

    package init<Judge: HistoryJudge>(_: Judge.Type, _ promise: Judge.Promise) {
        (self.promise, exporter) = (promise, Judge.self as? any ExportingJudge.Type)
        canSettle = { Judge.canSettle(options: $0, promise: promise) }
        isLocalToKeys = { Judge.isLocalToKeys(options: $0, promise: promise) }
    }
}
