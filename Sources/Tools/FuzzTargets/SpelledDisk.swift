import ByteCoding
import ProtocolKit

/// A disk built from fuzz input, with valid checksums but arbitrary contents, like another protocol's data folder.
///
/// The bytes begin with 1, position, tag, length and data of a snapshot, or with 0. Records follow, each a kind, a
/// length in 32 bits and a body.
package enum SpelledDisk {
    package static let identity = LogFormat.Identity(cluster: 7, node: 0)

    /// The recovered state that a node starts with; nil if the bytes don't encode a disk that the log's reader accepts.
    static func recovery(_ region: UnsafeRawBufferPointer) -> Recovery? {
        unlessRefused {
            var reader = ByteReader(region)
            var recovery = Recovery(incarnation: 2, seed: 1)
            if try reader.readBool() {
                guard let index = LogFormat.decodeIndex(try reader.readRegion(count: 8)) else {
                    throw WireError.invalid(what: "position")
                }
                let mark = SnapshotMark(index: index, tag: try reader.read())
                recovery.snapshot = (mark, try reader.readBytes(limit: region.count))
            }
            let log = try recover(try segment(try reader.readRegion(count: reader.remaining)))
            recovery.hardState = log.hardState
            recovery.log = log.records
            return recovery
        }
    }

    /// Encodes a node's recovered state as fuzz input.
    package static func spell(_ recovery: Recovery) -> Bytes {
        var writer = ByteWriter()
        writer.write(UInt8(recovery.snapshot == nil ? 0 : 1))
        if let (mark, data) = recovery.snapshot {
            writer.write(mark.index.rawValue)
            writer.write(mark.tag)
            writer.write(data)
        }
        spell(recovery.hardState, recovery.log, into: &writer)
        return writer.bytes()
    }

    package static func spell(_ hardState: Bytes?, _ log: [LogRecord], into writer: inout ByteWriter) {
        func record(_ kind: LogFormat.Kind, _ body: (inout ByteWriter) -> Void) {
            var content = ByteWriter(capacity: 64)
            body(&content)
            writer.write(kind.rawValue)
            writer.write(content.bytes())
        }
        if let hardState { record(.hardState) { $0.write(raw: hardState) } }
        if let first = log.first, first.index > LogIndex(1) {
            record(.discardPrefix) { $0.write(first.index.previous.rawValue) }
        }
        for entry in log { record(.entry) { LogFormat.encode(entry, into: &$0) } }
    }

    /// Builds a log segment from the records encoded in the input.
    package static func segment(_ region: UnsafeRawBufferPointer) throws(WireError) -> Bytes {
        var reader = ByteReader(region)
        let header = LogFormat.header(epoch: 1, identity: identity)
        var writer = ByteWriter()
        writer.write(raw: header.bytes)
        var chain = header.chain
        while reader.remaining > 0 {
            let number = try reader.read(UInt8.self)
            guard let kind = LogFormat.Kind(rawValue: number) else {
                throw .unknownTag(what: "kind of record", value: UInt64(number))
            }
            let start = LogFormat.begin(kind, in: &writer)
            writer.write(raw: try reader.readBytes(limit: region.count))
            chain = LogFormat.end(start, in: &writer, chain: chain)
        }
        return writer.bytes()
    }

    static func recover(_ segment: Bytes) throws(LogDamage) -> RecoveredLog {
        try segment.withUnsafeBytes { (region) throws(LogDamage) in try recover(region) }
    }

    static func recover(_ region: UnsafeRawBufferPointer) throws(LogDamage) -> RecoveredLog {
        var scanner = LogScanner(identity: identity)
        try scanner.read(region, epoch: 1, isLast: true)
        try scanner.finish()
        return scanner.log
    }
}

extension FuzzTarget {
    static let disks: [FuzzTarget] = [
        FuzzTarget("disk/segment") { region throws(FuzzFailure) in
            guard let log = unlessRefused({ try SpelledDisk.recover(region) }) else { return false }
            try checkRewritten(log)
            return true
        },
        FuzzTarget("disk/records") { region throws(FuzzFailure) in
            guard let log = unlessRefused({ try SpelledDisk.recover(try SpelledDisk.segment(region)) }) else {
                return false
            }
            try checkRewritten(log)
            return true
        },
        FuzzTarget("disk/snapshot") { region throws(FuzzFailure) in
            let read = unlessRefused { try SnapshotFormat.check(region, identity: SpelledDisk.identity) }
            guard let read else { return false }
            guard read.data.lowerBound >= SnapshotFormat.headerBytes, read.data.upperBound < region.count else {
                throw FuzzFailure("the data of the snapshot at \(read.mark.index) lie outside the file")
            }
            return true
        },
    ]

    private static func checkRewritten(_ log: RecoveredLog) throws(FuzzFailure) {
        guard log.records.first.map({ $0.index.previous == log.discardedThrough }) ?? true else {
            throw FuzzFailure("the log was accepted though entries are missing before the first")
        }
        var writer = ByteWriter()
        SpelledDisk.spell(log.hardState, log.records, into: &writer)
        let again = try readBack("a log of \(log.records.count) records") {
            try SpelledDisk.recover(try SpelledDisk.segment(writer.readable))
        }
        guard again.records == log.records, again.hardState == log.hardState else {
            throw FuzzFailure("a log of \(log.records.count) records changed in a round trip")
        }
    }
}
