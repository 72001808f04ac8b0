import ByteCoding
import ProtocolKit
import Workload

/// A disk encoded in the real log format, so that the production recovery code detects the corruption.
struct DiskBytes {
    private let identity: LogFormat.Identity
    /// One segment, filled with zeros after its end.
    private var segment: [UInt8]
    private var snapshot: [UInt8]?
    private var chain: UInt32
    /// Where the records end, and where the last one starts.
    private var end: Int
    private var lastStart: Int
    /// The end of the synced records. The real log publishes this beside the segment.
    private var synced = 0

    /// Room that is always left after the records.
    private static let spare = 4 * LogFormat.sectorBytes
    private static let epoch = UInt64(1)
    private static let snapshotNumber = UInt64(1)

    /// Encodes an image in the log format.
    ///
    /// - Parameter padding: the number of extra incarnation records to prepend, which shifts the sector boundaries.
    init(_ image: DiskImage, identity: LogFormat.Identity, padding: Int) {
        self.identity = identity
        let header = LogFormat.header(epoch: Self.epoch, identity: identity)
        segment = header.bytes.withUnsafeBytes { [UInt8]($0) }
        chain = header.chain
        end = segment.count
        lastStart = end
        for number in 0...padding { write(.incarnation, LogIndex(UInt64(number) + 1)) }
        if let state = image.hardState { append(.hardState(state)) }
        if image.base > 0 { append(.discardPrefix(LogIndex(image.base))) }
        if image.snapshot != nil { write(.snapshot, LogIndex(Self.snapshotNumber)) }
        for record in image.log { append(.append(record)) }
        synced = end
        if let (mark, data) = image.snapshot {
            var file = SnapshotFormat.header(mark, number: Self.snapshotNumber, identity: identity).withUnsafeBytes {
                [UInt8]($0)
            }
            data.withUnsafeBytes { file.append(contentsOf: $0) }
            let crc = data.withUnsafeBytes { checksum($0) }
            SnapshotFormat.trailer(count: data.count, checksum: crc).withUnsafeBytes { file.append(contentsOf: $0) }
            snapshot = file
        }
    }

    /// Appends an unsynced record. Snapshots aren't log records and are ignored.
    mutating func append(_ write: DiskWrite) {
        switch write {
        case .append(let record): add(.entry) { LogFormat.encode(record, into: &$0) }
        case .truncateSuffix(let index): self.write(.truncateSuffix, index)
        case .discardPrefix(let index): self.write(.discardPrefix, index)
        case .hardState(let state): add(.hardState) { $0.write(raw: state) }
        case .snapshot: break
        }
    }

    private mutating func write(_ kind: LogFormat.Kind, _ index: LogIndex) {
        add(kind) { $0.write(index.rawValue) }
    }

    private mutating func add(_ kind: LogFormat.Kind, _ body: (inout ByteWriter) -> Void) {
        var writer = ByteWriter(capacity: 256)
        let start = LogFormat.begin(kind, in: &writer)
        body(&writer)
        chain = LogFormat.end(start, in: &writer, chain: chain)
        segment.removeLast(segment.count - end)
        segment.append(contentsOf: writer.readable)
        lastStart = end
        end = segment.count
        segment.append(contentsOf: repeatElement(0, count: Self.spare))
    }

    /// Flips one bit of the stored data.
    mutating func flipBit(_ random: inout SeededGenerator) {
        let place = random.below(end + (snapshot?.count ?? 0))
        let bit = UInt8(1) << UInt8(random.below(8))
        if place < end { segment[place] ^= bit } else { snapshot?[place - end] ^= bit }
    }

    /// Writes the last record's sectors to the wrong offset; the intended offset keeps its old contents.
    mutating func misdirectLast(_ random: inout SeededGenerator) {
        let size = LogFormat.sectorBytes
        let first = lastStart / size
        let count = (end - 1) / size - first + 1
        let written = Array(segment[(first * size)..<min(segment.count, (first + count) * size)])
        for place in lastStart..<end { segment[place] = 0 }
        var target = random.below(first + 1)
        if target == first { target = first + count }
        while segment.count < (target + count) * size { segment.append(0) }
        segment.replaceSubrange((target * size)..<(target * size + written.count), with: written)
    }

    /// Loses one unsynced sector and a random subset of the sectors after it.
    mutating func tear(_ random: inout SeededGenerator) {
        let size = LogFormat.sectorBytes
        let boundaries = (synced / size + 1)...max(synced / size + 1, (end + size - 1) / size)
        let cut = (boundaries.lowerBound + random.below(boundaries.count)) * size
        var start = random.chance(0.1) ? synced : max(synced, cut)
        var survivors = random.split(1)
        var isLost = true
        while start < end {
            let next = min((start / size + 1) * size, end)
            if isLost { for place in start..<next { segment[place] = 0 } }
            isLost = survivors.chance(0.5)
            start = next
        }
    }

    /// Reads everything back as the real log does.
    ///
    /// - Returns: the image, and how many bytes of a record that was cut short were dropped.
    /// - Throws: ``LogDamage`` if validation fails.
    func read() throws(LogDamage) -> (image: DiskImage, droppedBytes: Int) {
        var scanner = LogScanner(identity: identity)
        try Bytes(segment).withUnsafeBytes { (region) throws(LogDamage) in
            try scanner.read(region, epoch: Self.epoch, isLast: true)
        }
        try scanner.finish()
        if let last = scanner.log.segments.last, last.end < synced {
            throw LogDamage(offset: last.end, reason: "records are missing")
        }
        var image = DiskImage()
        image.hardState = scanner.log.hardState
        image.base = scanner.log.discardedThrough.rawValue
        image.log = scanner.log.records
        guard let file = snapshot.map({ Bytes($0) }) else {
            try scanner.log.check(snapshot: nil)
            return (image, scanner.log.droppedBytes)
        }
        let checked = try file.withUnsafeBytes { (region) throws(LogDamage) in
            try SnapshotFormat.check(region, identity: identity)
        }
        try scanner.log.check(snapshot: checked.number)
        image.snapshot = (checked.mark, file[checked.data])
        return (image, scanner.log.droppedBytes)
    }
}
