import ByteCoding
import ProtocolKit

/// The stored snapshot of a node that keeps everything in memory.
struct MemorySnapshot {
    private var writing: (mark: SnapshotMark, data: [UInt8])?
    private var stored: (mark: SnapshotMark, data: Bytes)?

    mutating func begin(_ mark: SnapshotMark) { writing = (mark, []) }
    mutating func write(_ data: Bytes) { data.withUnsafeBytes { writing?.data.append(contentsOf: $0) } }
    mutating func commit() {
        guard let (mark, data) = writing else { return }
        stored = (mark, Bytes(data))
        writing = nil
    }

    func read(transfer: UInt64, offset: UInt64, maximumBytes: Int) -> SnapshotPart? {
        guard let stored, offset <= UInt64(stored.data.count) else { return nil }
        let start = Int(offset)
        let end = min(stored.data.count, start + maximumBytes)
        return SnapshotPart(
            transfer: transfer, mark: stored.mark, offset: offset, data: stored.data[start..<end].compacted(),
            isLast: end == stored.data.count)
    }
}
