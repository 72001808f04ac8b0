import ByteCoding
import Ranks

/// Sorts a rank's journal into parcels for the judges, and moves its times to rank 0's clock.
///
/// An operation begins at the earliest time that it may have, and ends at the latest. So whatever the clocks' true offset,
/// an operation that precedes another in the history did so in fact.
struct HistorySorter {
    private final class Parcel {
        var writer = ByteWriter()
    }

    private let parcels: [Parcel]
    private let parcelBytes: Int
    private let bounds: ClockBounds
    private(set) var report: ClockReport

    init(judges: Int, _ bounds: ClockBounds, _ report: ClockReport = ClockReport()) {
        parcels = (0..<judges).map { _ in Parcel() }
        parcelBytes = max(64 << 10, (4 << 20) / judges)
        (self.bounds, self.report) = (bounds, report)
    }

    mutating func add(_ piece: Bytes) throws {
        try piece.withUnsafeBytes { bytes in
            var reader = ByteReader(bytes)
            while reader.remaining > 0 {
                var entry = try Journal.Entry(&reader)
                let (sent, received) = (bounds.reference(at: entry.sent), bounds.reference(at: entry.received))
                (entry.sent, entry.received) = (sent.earliest, received.latest)
                let half = (max(sent.latest &- sent.earliest, received.latest &- received.earliest) &+ 1) / 2
                report.longestNanoseconds = max(report.longestNanoseconds, half)
                report.sumNanoseconds &+= half
                report.count += 1
                entry.write(to: &parcels[Int(entry.key) % parcels.count].writer)
            }
        }
    }

    /// Removes the parcels that are full, or all that hold anything.
    func takeParcels(all: Bool) -> [(judge: Int, bytes: Bytes)] {
        parcels.enumerated().filter { $1.writer.count >= (all ? 1 : parcelBytes) }.map { judge, parcel in
            defer { parcel.writer.removeAll() }
            return (judge, parcel.writer.bytes())
        }
    }
}
