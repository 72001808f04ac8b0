import ProtocolKit

/// A node's write-ahead log without the node, for measuring the cost of the log alone, on the calling thread.
public final class StandaloneLog {
    private let log: WriteAheadLog

    /// Opens the log in a folder, creating the folder if there is none.
    ///
    /// - Throws: ``RuntimeError`` if the folder can't be written, or holds a log that is damaged or not this one's.
    public init(
        folder: String, durability: Durability, segmentBytes: Int = WriteAheadLog.defaultSegmentBytes
    ) throws(RuntimeError) {
        precondition(durability != .memory, "a log in memory has no files")
        log = try WriteAheadLog(
            folder: folder, identity: LogFormat.Identity(cluster: 0, node: 0), durability: durability,
            segmentBytes: segmentBytes)
    }

    /// Buffers a record for the next write.
    public func append(_ record: LogRecord) {
        log.append(record)
    }

    /// Discards the records up to and including a position. The next write drops segments that are no longer needed.
    public func discardPrefix(through index: LogIndex) {
        log.discardPrefix(through: index)
    }

    /// Writes the buffered records, and syncs them if the durability is `synced`.
    public func write() throws(RuntimeError) {
        if let error = log.write() { throw error }
    }

    /// Closes the files.
    public func close() {
        log.close()
    }
}
