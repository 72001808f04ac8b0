import ByteCoding
import ProtocolKit

/// The committed values of a shard's keys, with as many earlier versions as snapshots may need.
struct VersionStore: Sendable {
    struct Version: Sendable {
        /// The commit timestamp; 0 for a key that was never written.
        var timestamp: UInt64 = 0
        var value = StoredValue()
    }

    static let mostKeys = 1 << 24

    private let keepsVersions: Bool
    private var places: [Int64: Int] = [:]
    private var chains: [(key: Int64, versions: [Version])] = []
    /// The versions that have made an earlier one obsolete.
    private var successors = Fifo<(timestamp: UInt64, place: Int)>()
    /// Snapshots before this timestamp can't be read any more.
    private(set) var horizon: UInt64 = 0

    /// The keys that the checkpoint in progress has yet to write.
    private var unwritten = 0..<0
    /// The versions that those of them had at its beginning, if they have changed since.
    private var frozen: [Int: Version] = [:]

    init(keepsVersions: Bool) { self.keepsVersions = keepsVersions }

    var keys: Int { chains.count }
    /// The versions that wait to be collected.
    var obsolete: Int { successors.count }

    func isFull(for key: Int64) -> Bool { chains.count >= Self.mostKeys && places[key] == nil }

    /// The last version that was committed at or before a timestamp.
    func version(of key: Int64, at timestamp: UInt64 = .max) -> Version {
        places[key].flatMap { chains[$0].versions.last { $0.timestamp <= timestamp } } ?? Version()
    }

    mutating func install(_ version: Version, at key: Int64) {
        guard let place = places[key] else {
            places[key] = chains.count
            return chains.append((key, [version]))
        }
        if unwritten.contains(place), frozen[place] == nil { frozen[place] = chains[place].versions.last }
        guard keepsVersions else { return chains[place].versions[0] = version }
        chains[place].versions.append(version)
        successors.append((version.timestamp, place))
    }

    /// Removes the versions that no snapshot from `timestamp` on can see.
    mutating func collect(before timestamp: UInt64) {
        horizon = max(horizon, timestamp)
        while let (successor, place) = successors.first, successor <= horizon {
            successors.removeFirst()
            let count = chains[place].versions.dropFirst().prefix { $0.timestamp <= horizon }.count
            chains[place].versions.removeFirst(count)
        }
    }

    /// Begins to write the versions that are the latest now. Nothing is copied until a key changes.
    mutating func beginWriting(into writer: inout ByteWriter) {
        writer.write(UInt32(chains.count))
        (unwritten, frozen) = (chains.indices, [:])
    }

    /// Writes the next keys, and returns whether any are left.
    mutating func write(keys count: Int, into writer: inout ByteWriter) -> Bool {
        for place in unwritten.prefix(count) {
            let version = frozen.removeValue(forKey: place) ?? chains[place].versions[chains[place].versions.count - 1]
            writer.write(chains[place].key, version.timestamp, version.value)
        }
        unwritten = unwritten.dropFirst(count)
        return !unwritten.isEmpty
    }

    mutating func restore(from reader: inout ByteReader) throws(WireError) {
        for _ in 0..<(try reader.readCount(limit: 2 * Self.mostKeys, of: "number of keys")) {
            let key = try reader.read(Int64.self)
            let version = Version(timestamp: try reader.read(), value: try reader.read())
            install(version, at: key)
            // The versions before it weren't written.
            horizon = max(horizon, version.timestamp)
        }
    }
}
