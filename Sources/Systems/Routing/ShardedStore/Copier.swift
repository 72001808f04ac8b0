import ByteCoding
import ProtocolKit

/// A member's progress in copying the keys that it gains.
///
/// All old members list these keys at the same time. Each key is fetched from one of them, and from the next only if that
/// one is silent or another has a newer version. Many fetches are under way at once, so the transfer rate sets the pace
/// and the round trip doesn't.
struct Copier: Sendable {
    /// The most bytes that one request fetches, unless a single item is larger.
    static let mostBytes = 64 << 10
    /// The most bytes that were asked for and haven't come, however high the rate.
    private static let mostWindowBytes = 16 << 20

    private struct Source: Sendable {
        let node: NodeID
        var incarnation = UInt64(0)
        /// The position of the next page.
        var next = UInt32(0)
        var isListed = false
        /// Its offers that may be newer than the member's own versions.
        var open = 0
        /// When the next page was first asked for, and when it is asked for again.
        var asked: (first: UInt64, again: UInt64)?
        var shortestRoundTrip: UInt64?
        /// When values last came from it, and how long the member had waited for them. On a slow link that is much longer
        /// than a round trip.
        var lastAnswer = UInt64(0)
        var lastWait = UInt64(0)
        /// When it was first asked for values since it owed none.
        var owesSince: UInt64?

        /// How long it may be silent while it owes an answer: between one and eighty intervals of retries.
        func patience(retry: UInt64) -> UInt64 {
            min(max(3 * max(shortestRoundTrip ?? 0, lastWait), retry), 80 * retry)
        }
    }

    private struct Fetch: Sendable {
        var key: Bytes
        var asked: Candidate
        var sent: UInt64
        var patience: UInt64
    }

    private struct Candidate: Sendable {
        var source: Int
        var version: Version
        var bytes: Int
    }

    private var sources: [Source]
    /// The open offers of each key that is in `queue` or `fetching`. The first is the next to be fetched.
    private var candidates: [Bytes: [Candidate]] = [:]
    private var queue = Fifo<Bytes>()
    private var fetching = Fifo<Fetch>()
    private var fetchingBytes = 0
    private let bytesPerSecond: Int
    private let retryNanoseconds: UInt64
    /// The earliest time of the next fetch, which keeps the transfer rate.
    private var nextFetch: UInt64
    /// The hashes of the keys that were listed, and their bytes.
    private var seen: Set<UInt64> = []
    private(set) var dueBytes = UInt64(0)
    private(set) var listedBytes = UInt64(0)
    /// The bytes that came although the member had them.
    private(set) var wastedBytes = UInt64(0)

    init(sources: [NodeID], bytesPerSecond: Int, retryNanoseconds: UInt64, at now: UInt64) {
        self.sources = sources.map { Source(node: $0) }
        (self.bytesPerSecond, self.retryNanoseconds) = (bytesPerSecond, retryNanoseconds)
        nextFetch = now
    }

    /// The number of sources that may still hold a version that the member lacks.
    var unfinished: Int { sources.count { !$0.isListed || $0.open > 0 } }

    /// The bytes that may be under way: enough to keep the rate over two round trips, so that little queues on a slow link.
    private var windowBytes: Int {
        let roundTrip = sources.compactMap(\.shortestRoundTrip).max() ?? 0
        let bytes = Double(bytesPerSecond) * Double(2 * roundTrip + .milliseconds(5)) / 1e9
        return Int(min(max(bytes, Double(2 * Self.mostBytes)), Double(Self.mostWindowBytes)))
    }

    private func deadline(of fetch: Fetch) -> UInt64 {
        max(fetch.sent, sources[fetch.asked.source].lastAnswer) + fetch.patience
    }

    /// When there is something to ask for next, if no answer comes before.
    var nextTime: UInt64? {
        let fetch = queue.isEmpty || fetchingBytes >= windowBytes ? nil : nextFetch
        return ([fetch, fetching.first.map(deadline)] + sources.map(\.asked?.again)).compactMap(\.self).min()
    }

    // MARK: Listing

    /// The requests for pages that are due.
    mutating func listings(at now: UInt64) -> [(node: NodeID, request: ShardMessage.Body)] {
        sources.indices.compactMap { place in
            let source = sources[place]
            guard !source.isListed, source.asked?.again ?? now <= now else { return nil }
            sources[place].asked = (source.asked?.first ?? now, now + retryNanoseconds)
            return (source.node, .list(incarnation: source.incarnation, from: source.next))
        }
    }

    /// Takes a page if it is the source's next one, or the first of a new incarnation.
    mutating func take(
        _ offers: [Offer], of node: NodeID, incarnation: UInt64, from: UInt32, isLast: Bool, at now: UInt64
    ) {
        guard let place = sources.firstIndex(where: { $0.node == node }), !sources[place].isListed else { return }
        var source = sources[place]
        let isNext = incarnation == source.incarnation && from == source.next
        guard isNext || (incarnation > source.incarnation && from == 0) else { return }
        (source.incarnation, source.next, source.isListed) = (incarnation, from &+ UInt32(offers.count), isLast)
        source.open += offers.count
        if let asked = source.asked.take() {
            source.shortestRoundTrip = min(source.shortestRoundTrip ?? .max, now - asked.first)
        }
        sources[place] = source
        for offer in offers {
            listedBytes &+= UInt64(offer.ownBytes)
            if seen.insert(offer.key.tableHash).inserted { dueBytes &+= UInt64(offer.itemBytes) }
            var known = candidates.removeValue(forKey: offer.key) ?? []
            if known.isEmpty { queue.append(offer.key) }
            let candidate = Candidate(source: place, version: offer.version, bytes: offer.itemBytes)
            known.insert(candidate, at: known.allSatisfy { $0.version < offer.version } ? 0 : known.count)
            candidates[offer.key] = known
        }
    }

    // MARK: Fetching

    /// Closes the offers of a key that are no newer than the member's version, and returns the first of the others.
    private mutating func review(_ key: Bytes, in state: ShardState) -> Candidate? {
        guard var known = candidates.removeValue(forKey: key) else { return nil }
        let own = state.version(of: key)
        for candidate in known where candidate.version <= own { sources[candidate.source].open -= 1 }
        known.removeAll { $0.version <= own }
        if !known.isEmpty { candidates[key] = known }
        return known.first
    }

    /// Notes values that have come, before they are stored.
    mutating func note(_ items: [Item], from node: NodeID, _ state: ShardState, at now: UInt64) {
        guard let place = sources.firstIndex(where: { $0.node == node }) else { return }
        let since = sources[place].owesSince.take() ?? sources[place].lastAnswer
        (sources[place].lastWait, sources[place].lastAnswer) = (now - since, now)
        for item in items where item.version <= state.version(of: item.key) { wastedBytes &+= UInt64(item.bytes) }
    }

    /// Ends the fetches that were answered or are overdue, and skips the keys that clients have overwritten.
    mutating func review(_ state: ShardState, at now: UInt64) {
        while let fetch = fetching.first {
            let (key, asked) = (fetch.key, fetch.asked)
            if state.version(of: key) < asked.version {
                guard deadline(of: fetch) <= now else { break }
                sources[asked.source].lastWait = max(sources[asked.source].lastWait, fetch.patience * 2 / 3)
            }
            fetching.removeFirst()
            fetchingBytes -= asked.bytes
            guard let first = review(key, in: state) else { continue }
            if first.source == asked.source {
                candidates[key]?.removeFirst()
                candidates[key]?.append(first)
            }
            queue.append(key)
        }
        while let key = queue.first, review(key, in: state) == nil { queue.removeFirst() }
    }

    /// The next keys to be fetched from one source; nil if the rate or the window allows none now.
    mutating func fetch(_ state: ShardState, at now: UInt64) -> (node: NodeID, keys: [Bytes])? {
        guard nextFetch <= now, fetchingBytes < windowBytes else { return nil }
        var (keys, bytes, source) = ([Bytes](), 0, Int?.none)
        while let key = queue.first, keys.count < ShardMessage.mostParts,
            bytes < min(Self.mostBytes, bytesPerSecond / 100)
        {
            if let candidate = review(key, in: state) {
                guard candidate.source == source ?? candidate.source else { break }
                (bytes, source) = (bytes + candidate.bytes, candidate.source)
                keys.append(key)
                fetching.append(
                    Fetch(
                        key: key, asked: candidate, sent: now,
                        patience: sources[candidate.source].patience(retry: retryNanoseconds)))
                sources[candidate.source].owesSince = sources[candidate.source].owesSince ?? now
            }
            queue.removeFirst()
        }
        fetchingBytes += bytes
        // A late timer is made up for, and a long stall isn't.
        let start = max(nextFetch, now - min(now, .milliseconds(10)))
        nextFetch = start + UInt64(Double(bytes) * 1e9 / Double(bytesPerSecond))
        return source.map { (sources[$0].node, keys) }
    }
}
