/// A time in which an operation waited and no client of one side was served.
///
/// Failed operations belong to one outage if nothing was served between them.
package struct OutageRecord: Sendable, Codable, Hashable {
    /// The event that ended an outage.
    package enum End: String, Sendable, Codable, CaseIterable {
        /// An operation was served.
        case served
        /// An operation failed, and the next one was offered much later. The outage may have lasted until then.
        case idle
        /// The window ended, and nothing had been served.
        case window
    }

    /// The start and the end, relative to the window's start.
    package var fromNanoseconds: UInt64
    package var toNanoseconds: UInt64
    package var end: End
    /// Whether an operation of the outage failed, was declined, or was the late release of a long hold.
    /// Otherwise all were served late.
    package var hasFailures: Bool
    /// The kind of operation that wasn't served, while others were; nil if none was served.
    package var kind: String?

    /// The shortest outage worth reporting; shorter ones occur under any load.
    @inlinable package static var noteworthyNanoseconds: UInt64 { 50_000_000 }

    package init(_ span: Range<UInt64>, end: End = .served, hasFailures: Bool = false) {
        (fromNanoseconds, toNanoseconds) = (span.lowerBound, span.upperBound)
        (self.end, self.hasFailures) = (end, hasFailures)
    }

    package var nanoseconds: UInt64 { nanoseconds(from: 0, to: .max) }

    /// The length of the part between two times.
    package func nanoseconds(from start: UInt64, to limit: UInt64) -> UInt64 {
        let last = min(toNanoseconds, limit)
        return last - min(last, max(fromNanoseconds, start))
    }
}
