import ByteCoding

/// Writes a record of ZooKeeper's protocol (`zookeeper.jute`): big-endian numbers, and strings after their lengths.
///
/// Debian's libzookeeper isn't used, because it has no TLS and hides whether a failed request was sent.
struct JuteWriter {
    private(set) var bytes: [UInt8] = []

    init(_ fields: (inout JuteWriter) -> Void) {
        bytes.reserveCapacity(400)
        fields(&self)
    }

    mutating func write(_ number: some FixedWidthInteger) { withUnsafeBytes(of: number.bigEndian) { bytes += $0 } }

    mutating func write(_ flag: Bool) { bytes.append(flag ? 1 : 0) }

    mutating func write(_ value: Bytes) {
        write(Int32(value.count))
        value.withUnsafeBytes { bytes += $0 }
    }
}

/// Reads a record of ZooKeeper's protocol. Past the end it reads zeros, and ``isBroken`` is true.
struct JuteReader {
    /// The parts of a node's metadata that clients use.
    struct Stat {
        /// The transactions that created the node and that changed it last.
        let created, changed: UInt64
        let version: Int32
    }

    private let record: Bytes
    private var place = 0
    private(set) var isBroken = false

    init(_ record: Bytes) { self.record = record }

    private mutating func take(_ count: Int) -> Bytes {
        isBroken = isBroken || count > record.count - place
        guard !isBroken else { return Bytes() }
        place += count
        return record[place - count..<place]
    }

    mutating func read<Number: FixedWidthInteger>(_: Number.Type) -> Number {
        take(Number.bitWidth / 8).withUnsafeBytes { $0.reduce(0) { $0 &<< 8 | Number(truncatingIfNeeded: $1) } }
    }

    /// Reads a string; null is empty.
    mutating func bytes() -> Bytes { take(Int(max(0, read(Int32.self)))) }

    mutating func list() -> [Bytes] {
        var (all, left) = ([Bytes](), read(Int32.self))
        while left > 0, !isBroken {
            all.append(bytes())
            left -= 1
        }
        return all
    }

    mutating func stat() -> Stat {
        let (created, changed, _) = (read(UInt64.self), read(UInt64.self), take(16))
        return Stat(created: created, changed: changed, version: read(Int32.self))
    }
}
