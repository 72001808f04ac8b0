import Glibc

/// CLOCK_MONOTONIC in nanoseconds.
@inline(__always)
func monotonicNanoseconds() -> UInt64 {
    var time = timespec()
    clock_gettime(CLOCK_MONOTONIC, &time)
    return UInt64(truncatingIfNeeded: time.tv_sec) &* 1_000_000_000 &+ UInt64(truncatingIfNeeded: time.tv_nsec)
}

/// Times lookups by the batch.
struct LookupTimes {
    /// Nanoseconds by batch; the last of each pass may be shorter than the others.
    private(set) var batches: [UInt64] = []
    /// The sum of all nodes' numbers over one pass; using it keeps the optimiser from dropping the lookups.
    private(set) var checksum: UInt64 = 0
    private let batch: Int
    private let pass: Int

    /// The maximum number of batches. The window ends early when it is reached.
    private static var mostBatches: Int { 1 << 23 }

    /// Looks up all keys repeatedly until the plan's window is over, after a warm-up of the same kind.
    ///
    /// `lookup` is formed where the function's type is known, so that it is inlined here.
    @inline(__always)
    init(_ plan: PlacementPlan, _ hashes: [UInt64], _ lookup: (UInt64) -> PlacementNodeID) {
        batch = plan.batch
        pass = hashes.count
        let start = monotonicNanoseconds()
        repeat {
            for hash in hashes { checksum &+= UInt64(lookup(hash).rawValue) }
        } while monotonicNanoseconds() &- start < plan.warmUpNanoseconds
        let window = monotonicNanoseconds()
        batches.reserveCapacity((hashes.count + batch - 1) / batch)
        repeat {
            checksum = 0
            time(hashes, lookup)
        } while monotonicNanoseconds() &- window < plan.windowNanoseconds && batches.count < Self.mostBatches
    }

    @inline(__always)
    private mutating func time(_ hashes: [UInt64], _ lookup: (UInt64) -> PlacementNodeID) {
        var next = 0
        while next < hashes.count {
            let end = min(next + batch, hashes.count)
            var sum: UInt64 = 0
            let start = monotonicNanoseconds()
            for index in next..<end { sum &+= UInt64(lookup(hashes[index]).rawValue) }
            batches.append(monotonicNanoseconds() &- start)
            checksum &+= sum
            next = end
        }
    }

    /// The mean time per lookup, in nanoseconds.
    var mean: Double {
        let passes = batches.count / ((pass + batch - 1) / batch)
        return Double(batches.reduce(0, +)) / Double(passes * pass)
    }

    /// The median of the full batches' times, for one lookup.
    var median: Double {
        let full = fullBatches.sorted()
        return Double(full[full.count / 2]) / Double(min(batch, pass))
    }

    private var fullBatches: [UInt64] {
        guard pass > batch, pass % batch != 0 else { return batches }
        let perPass = pass / batch + 1
        return batches.enumerated().filter { ($0.offset + 1) % perPass != 0 }.map(\.element)
    }

    /// The time that two clock readings add to a batch, in nanoseconds.
    static func clockNanoseconds() -> Double {
        let start = monotonicNanoseconds()
        for _ in 0..<2_000 { _ = monotonicNanoseconds() }
        return Double(monotonicNanoseconds() - start) / 2_000
    }

    func pass(to sink: inout some LookupSink) {
        let perPass = (pass + batch - 1) / batch
        for (index, nanoseconds) in batches.enumerated() {
            sink.record(batchNanoseconds: nanoseconds, lookups: min(batch, pass - index % perPass * batch))
        }
    }
}

/// Times lookups with cold processor caches, as in a program that does other work between lookups.
enum ColdLookups {
    /// Lookups in a row; the first misses load the data that the others share.
    private static let batch = 16

    /// Nanoseconds of one lookup, the median over the plan's cold rounds; nil without any.
    static func nanoseconds(
        _ plan: PlacementPlan, _ hashes: [UInt64], _ lookup: (UInt64) -> PlacementNodeID
    ) -> Double? {
        guard plan.coldRounds > 0 else { return nil }
        let lastCache = max(sysconf(Int32(_SC_LEVEL3_CACHE_SIZE)), sysconf(Int32(_SC_LEVEL2_CACHE_SIZE)))
        let bytes = min(max(2 * lastCache, 32 << 20), 256 << 20)
        // Writing gives each page its own physical memory. Reading it later evicts everything else from the caches.
        let ballast = [UInt8](repeating: 2, count: bytes)
        var times: [UInt64] = []
        var sum: UInt64 = 0
        for round in 0..<plan.coldRounds {
            let isClean = ballast.withUnsafeBytes { bytes in
                bytes.baseAddress.map { memchr($0, 1, bytes.count) == nil } ?? true
            }
            let first = round * batch % max(1, hashes.count - batch)
            let start = monotonicNanoseconds()
            for index in first..<first + batch { sum &+= UInt64(lookup(hashes[index]).rawValue) }
            times.append(monotonicNanoseconds() &- start)
            precondition(isClean && sum != .max, "only so that nothing is optimised away")
        }
        times.sort()
        return Double(times[times.count / 2]) / Double(batch)
    }
}
