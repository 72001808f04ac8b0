import ByteCoding
import Glibc
import LoopbackRuntime
import ProtocolKit

/// Writes a node's state into an empty folder in log format 4: one segment, the snapshot and the synced mark.
struct Format4Files {
    let folder: String
    let identity: LogFormat.Identity

    private static let epoch: UInt64 = 1
    private static let snapshotNumber: UInt64 = 1

    /// Writes the files and syncs them with their folder.
    func write(_ state: StoredState) throws(RuntimeError) {
        if let (mark, data) = state.snapshot {
            let header = SnapshotFormat.header(mark, number: Self.snapshotNumber, identity: identity)
            let trailer = SnapshotFormat.trailer(count: data.count, checksum: data.withUnsafeBytes { checksum($0) })
            try write([header, data, trailer], to: "snapshot")
        }
        let segment = segment(of: state)
        try write([segment], to: LogFolder.segmentName(Self.epoch))
        try LogFolder.markSynced(folder, epoch: Self.epoch, offset: segment.count)
        try LogFolder.syncFolder(folder)
    }

    private func segment(of state: StoredState) -> Bytes {
        var writer = ByteWriter()
        let header = LogFormat.header(epoch: Self.epoch, identity: identity)
        writer.write(raw: header.bytes)
        var chain = header.chain
        func record(_ kind: LogFormat.Kind, _ body: (inout ByteWriter) -> Void) {
            let start = LogFormat.begin(kind, in: &writer)
            body(&writer)
            chain = LogFormat.end(start, in: &writer, chain: chain)
        }
        record(.incarnation) { $0.write(state.incarnation) }
        if state.snapshot != nil { record(.snapshot) { $0.write(Self.snapshotNumber) } }
        if let hardState = state.hardState { record(.hardState) { $0.write(raw: hardState) } }
        if state.discardedThrough > .zero { record(.discardPrefix) { $0.write(state.discardedThrough.rawValue) } }
        for entry in state.records { record(.entry) { LogFormat.encode(entry, into: &$0) } }
        return writer.bytes()
    }

    private func write(_ parts: [Bytes], to name: String) throws(RuntimeError) {
        let path = "\(folder)/\(name)"
        let file = try LogFolder.open(writing: path, flags: O_CREAT | O_EXCL)
        defer { close(file) }
        var offset = 0
        for part in parts {
            try part.withUnsafeBytes { (region) throws(RuntimeError) in
                try LogFolder.write(file, region, at: offset, path: path)
            }
            offset += part.count
        }
        try LogFolder.sync(file, path: path)
    }
}
