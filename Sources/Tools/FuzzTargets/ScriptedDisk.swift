import ByteCoding
import ProtocolKit

/// A scripted node's writes, and the rules for them.
struct ScriptedDisk {
    var hardState: Bytes?
    var log: [LogRecord] = []
    var begun: (mark: SnapshotMark, data: [UInt8])?
    private var snapshot: (mark: SnapshotMark, data: Bytes)?
    private var discardedThrough = LogIndex.zero

    init() {}

    init(_ recovery: Recovery) {
        hardState = recovery.hardState
        log = recovery.log
        snapshot = recovery.snapshot
        discardedThrough = recovery.log.first?.index.previous ?? recovery.snapshot?.mark.index ?? .zero
    }

    func recovery(incarnation: UInt64) -> Recovery {
        Recovery(incarnation: incarnation, seed: incarnation, hardState: hardState, snapshot: snapshot, log: log)
    }

    mutating func append(_ record: LogRecord) throws(FuzzFailure) {
        let last = log.last?.index ?? discardedThrough
        guard record.index == last.next else {
            throw FuzzFailure("entry \(record.index) is written after entry \(last)")
        }
        log.append(record)
    }

    mutating func discard(through index: LogIndex) {
        log.removeAll { $0.index <= index }
        discardedThrough = max(discardedThrough, index)
    }

    mutating func commitSnapshot() throws(FuzzFailure) {
        guard let (mark, data) = begun else { throw FuzzFailure("a snapshot is completed that was not begun") }
        snapshot = (mark, Bytes(data))
        begun = nil
    }

    func read(transfer: UInt64, offset: UInt64, maximumBytes: Int) throws(FuzzFailure) -> SnapshotPart {
        guard let (mark, data) = snapshot else { throw FuzzFailure("a snapshot is read where there is none") }
        let start = Int(min(offset, UInt64(data.count)))
        let end = min(start + maximumBytes, data.count)
        return SnapshotPart(
            transfer: transfer, mark: mark, offset: UInt64(start), data: data[start..<end], isLast: end == data.count)
    }
}
