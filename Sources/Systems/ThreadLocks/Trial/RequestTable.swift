import Workload

/// One thread's requests, drawn beforehand and repeated: a lock, and whether to read or to write.
struct RequestTable {
    private let entries: UnsafeMutablePointer<UInt16>
    private let mask: Int
    private var position = 0
    private static var readBit: UInt16 { 0x8000 }

    /// Draws the requests of a thread. One entry is enough if they are all the same.
    init(_ load: ThreadLockLoad, thread: Int) {
        let readShare = load.behaviour(of: thread).readShare
        let isConstant = load.lockCount == 1 && (readShare == 0 || readShare == 1)
        let count = isConstant ? 1 : 4_096
        mask = count - 1
        entries = .allocate(capacity: count)
        var generator = SeededGenerator(seed: load.seed ^ 0x6C6F_636B ^ UInt64(thread) << 32)
        // The load was validated: the distribution fits the number of locks.
        var keys = try? KeySampler(
            load.keys, keyCount: load.lockCount, clientIndex: thread, clientCount: load.threads)
        for index in 0..<count {
            let isRead = generator.chance(readShare)
            entries[index] = UInt16(keys?.next(&generator) ?? 0) | (isRead ? Self.readBit : 0)
        }
    }

    @inline(__always)
    mutating func next() -> (lock: Int, isRead: Bool) {
        let entry = entries[position & mask]
        position &+= 1
        return (Int(entry & ~Self.readBit), entry & Self.readBit != 0)
    }

    func deallocate() { entries.deallocate() }
}
