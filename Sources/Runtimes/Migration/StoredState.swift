import ByteCoding
import ProtocolKit

/// All that a node has stored, apart from the files that hold it.
struct StoredState {
    var incarnation: UInt64
    var hardState: Bytes?
    var snapshot: (mark: SnapshotMark, data: Bytes)?
    /// The entries up to here are in the snapshot.
    var discardedThrough: LogIndex
    var records: [LogRecord]
}

extension Bytes {
    /// Reads all bytes with `body`.
    ///
    /// - Throws: `WireError` if `body` does, or leaves bytes unread.
    func readWhole<Value>(_ body: (inout ByteReader) throws(WireError) -> Value) throws(WireError) -> Value {
        try withUnsafeBytes { (region) throws(WireError) in
            var reader = ByteReader(region)
            let value = try body(&reader)
            try reader.expectEnd()
            return value
        }
    }
}
