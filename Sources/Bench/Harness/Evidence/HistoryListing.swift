import Foundation
import Verification

/// A history as text, with one operation on each line.
enum HistoryListing {
    /// - Parameter origin: the time that is shown as 0.
    static func text(of events: [Counterexample.Event], origin: UInt64) -> String {
        func milliseconds(_ time: UInt64) -> String {
            String(format: "%.3f", Double(Int64(bitPattern: time &- origin)) / 1e6)
        }
        var text = "start, ms\tend, ms\tclient\toperation\n"
        for event in events.sorted(by: { $0.startNanoseconds < $1.startNanoseconds }) {
            let end = event.endNanoseconds.map(milliseconds) ?? "never"
            text += "\(milliseconds(event.startNanoseconds))\t\(end)\t\(event.actor)\t\(event.label)\n"
        }
        return text
    }
}
