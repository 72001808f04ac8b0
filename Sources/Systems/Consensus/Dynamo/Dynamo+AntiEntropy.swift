import ByteCoding
import ProtocolKit

/// Anti-entropy (section 4.7 of the Dynamo paper): replicas compare the ranges of keys that they share by their
/// digests, from the root of a tree with sixteen branches downwards, and exchange only the keys that differ.
///
/// The exchange is stateless, so a lost message only delays repair until the next comparison. Messages are bounded in
/// size; later comparisons find the differences that didn't fit.
extension Dynamo {
    /// A range's keys are listed individually if both replicas together hold at most this many.
    private static let listed = 64
    /// The maximum number of ranges or keys handled per message.
    private static let answered = 64

    /// Begins a comparison with the next peer that can be reached.
    mutating func compareWithNextPeer(at now: Now, effects: inout Effects<Self>) {
        effects.setTimer(DynamoTimer.antiEntropy, at: now.monotonic + options.antiEntropyInterval)
        for _ in peers.indices {
            nextComparison = (nextComparison + 1) % peers.count
            guard nextComparison != me, peers[nextComparison].isLinked else { continue }
            effects.count(.replicasCompared)
            peers[nextComparison].tell(.ranges(HashRange.all.children.map { digest($0, sharedWith: nextComparison) }))
            return
        }
    }

    /// The digest of the keys in a range that both this node and `peer` replicate.
    private func digest(_ range: HashRange, sharedWith peer: Int) -> RangeDigest {
        var (sum, count) = (UInt64(0), 0)
        let first = PreferenceRing.partition(of: range.prefix)
        if range.depth <= 8 {
            for partition in first..<first + 256 >> Int(range.depth) where isShared(partition, with: peer) {
                sum &+= store.partitions[partition].digest
                count += store.partitions[partition].table.count
            }
        } else if isShared(first, with: peer) {
            for item in store.partitions[first].table.items where range.contains(item.hash) {
                sum &+= ReplicaStore.digest(item.hash, item.content)
                count += 1
            }
        }
        return RangeDigest(range: range, digest: sum, count: UInt32(count))
    }

    private func isShared(_ partition: Int, with peer: Int) -> Bool {
        comparesRange(partition) && ring.isReplica(me, of: partition) && ring.isReplica(peer, of: partition)
    }

    /// Answers each differing digest with the digests of its subranges, or with its keys if there are few.
    mutating func compare(_ ranges: [RangeDigest], with peer: Int) {
        var branches: [RangeDigest] = []
        var answered = 0
        for theirs in ranges where answered < Self.answered {
            let mine = digest(theirs.range, sharedWith: peer)
            guard mine.digest != theirs.digest || mine.count != theirs.count else { continue }
            answered += 1
            if Int(mine.count) + Int(theirs.count) <= Self.listed || theirs.range.depth >= 60 {
                let keys = keyDigests(in: theirs.range, sharedWith: peer)
                peers[peer].tell(.keys(theirs.range, keys), bytes: 16 * keys.count)
            } else if branches.count + 16 <= DynamoLimits.compared {
                branches += theirs.range.children.map { digest($0, sharedWith: peer) }
            }
        }
        if !branches.isEmpty { peers[peer].tell(.ranges(branches), bytes: 32 * branches.count) }
    }

    private func keyDigests(in range: HashRange, sharedWith peer: Int) -> [KeyDigest] {
        var keys: [KeyDigest] = []
        let first = PreferenceRing.partition(of: range.prefix)
        for partition in first..<first + max(1, 256 >> Int(range.depth)) where isShared(partition, with: peer) {
            for item in store.partitions[partition].table.items where range.contains(item.hash) {
                guard keys.count < DynamoLimits.compared else { return keys }
                keys.append(KeyDigest(hash: item.hash, digest: item.content.digest))
            }
        }
        return keys
    }

    /// Answers a peer's key list by sending the versions that it lacks and requesting those missing here.
    mutating func compare(_ keys: [KeyDigest], in range: HashRange, with peer: Int) {
        let theirs = Set(keys)
        let mine = keyDigests(in: range, sharedWith: peer)
        send(mine.filter { !theirs.contains($0) }.map(\.hash), to: peer)
        let own = Set(mine)
        let wanted = keys.filter { !own.contains($0) && isShared(PreferenceRing.partition(of: $0.hash), with: peer) }
        if !wanted.isEmpty {
            peers[peer].tell(.want(wanted.prefix(Self.answered).map(\.hash)), bytes: 8 * wanted.count)
        }
    }

    /// Sends a peer the records of the keys with the given hashes.
    mutating func send(_ hashes: [UInt64], to peer: Int) {
        var bytes = 0
        for hash in hashes.prefix(Self.answered) {
            let partition = PreferenceRing.partition(of: hash)
            guard isShared(partition, with: peer), bytes < DynamoLimits.gatheredBytes else { continue }
            for position in store.partitions[partition].table.positions(of: hash) {
                let item = store.partitions[partition].table.items[position]
                let record = VersionedRecord(key: item.key, hash: item.hash, cell: item.content)
                peers[peer].tell(.repair(record), bytes: record.payload.count)
                bytes += record.payload.count
            }
        }
    }
}

/// The keys whose hashes share a prefix: a node of the Merkle tree.
struct HashRange: Hashable, Sendable, BitwiseCopyable {
    /// The number of bits, a multiple of 4, at most 60.
    let depth: UInt8
    /// The bits, highest first; all others are 0.
    let prefix: UInt64

    /// The root.
    static let all = HashRange(depth: 0, prefix: 0)

    func contains(_ hash: UInt64) -> Bool { depth == 0 || (hash ^ prefix) >> (64 - UInt64(depth)) == 0 }

    /// The sixteen subranges.
    var children: [HashRange] {
        (0..<16).map { HashRange(depth: depth + 4, prefix: prefix | UInt64($0) << (60 - UInt64(depth))) }
    }
}

/// A summary of the sender's keys in a range.
struct RangeDigest: Hashable, Sendable, BitwiseCopyable {
    let range: HashRange
    /// The sum of the keys' digests.
    let digest: UInt64
    /// Number of keys.
    let count: UInt32
}

/// A key's hash and the digest of the sender's versions of it.
struct KeyDigest: Hashable, Sendable, BitwiseCopyable {
    let hash: UInt64
    let digest: UInt64
}

extension HashRange: WireCodable {
    func encode(into writer: inout ByteWriter) { writer.write(depth, prefix) }

    init(from reader: inout ByteReader) throws(WireError) {
        self.init(depth: try reader.read(), prefix: try reader.read())
        guard depth % 4 == 0, depth <= 60 else { throw .invalid(what: "depth of a range") }
        guard prefix & (UInt64.max >> UInt64(depth)) == 0 else { throw .invalid(what: "bits of a range") }
    }
}

extension RangeDigest: WireCodable {
    func encode(into writer: inout ByteWriter) { writer.write(range, digest, count) }

    init(from reader: inout ByteReader) throws(WireError) {
        self.init(range: try reader.read(), digest: try reader.read(), count: try reader.read())
    }
}

extension KeyDigest: WireCodable {
    func encode(into writer: inout ByteWriter) { writer.write(hash, digest) }

    init(from reader: inout ByteReader) throws(WireError) {
        self.init(hash: try reader.read(), digest: try reader.read())
    }
}
