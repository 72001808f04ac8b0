import ProtocolKit

/// What a trial has seen of one of the user's commands.
package struct CommandObservation: Sendable {
    /// When it ran, from the window's start. It ends at `.max` if it was still running.
    package var span: Range<UInt64>
    /// The errors that the clients had got before it.
    package var earlierErrors: [ServerErrorRecord] = []
    /// The same before the next fault, or at the window's end.
    package var laterErrors: [ServerErrorRecord] = []
    /// The same just after its end.
    package var promptErrors: [ServerErrorRecord] = []

    package init(span: Range<UInt64>) { self.span = span }

    /// The time after its end in which it may take effect.
    package static let graceNanoseconds = UInt64.milliseconds(500)

    /// The earliest time of its effects. They may show before its start is noted.
    var opening: UInt64 { span.lowerBound - min(span.lowerBound, OutageRecord.noteworthyNanoseconds) }

    /// Whether a time is while it runs, or just after.
    func covers(_ time: UInt64) -> Bool {
        time >= opening && time - min(time, Self.graceNanoseconds) <= span.upperBound
    }
}
