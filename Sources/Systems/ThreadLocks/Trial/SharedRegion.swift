import Glibc
import Synchronization

/// The data that a lock of a trial guards, and the evidence of whether it does.
///
/// The counters are plain memory, so only the lock keeps them consistent. Words that optimistic readers read while a
/// writer changes them are atomic with relaxed ordering, which costs nothing and orders nothing. All indices are masked
/// or bounded: a broken lock leads to wrong values, which the trial reports, and never to out-of-bounds writes.
struct SharedRegion: @unchecked Sendable {
    // @unchecked: the pointers are constant; the lock under test guards the memory.

    /// An audited acquisition: when its thread entered and left the doorway, as values of the shared stamp counter.
    struct AuditEntry {
        var entered: UInt64
        var left: UInt64
        var waited: Bool
    }

    /// A thread's findings in a critical section.
    struct Visit {
        /// For a writer, the number of critical sections so far. For a reader, the number of writers that have entered.
        var count: UInt64 = 0
        /// Whether another thread's writes were half done.
        var isTorn = false
        /// Another thread that was inside, counted from 1; 0 for none.
        var stranger: UInt32 = 0
    }

    private enum Slot { static let counter = 0, acquisitionCount = 1, auditCount = 2, release = 3, holder = 4 }
    private static var wordsPerLine: Int { IsolatedAtomic<Bool>.isolationBytes / 8 }

    private let counters: UnsafeMutablePointer<UInt64>
    private let holder: UnsafeMutablePointer<Atomic<UInt32>>
    private let lines: UnsafeMutablePointer<Atomic<UInt64>>
    private let lineCount: Int
    // The offsets of the invariant's four words, which are spread over up to four cache lines.
    private let places: (Int, Int, Int, Int)
    private let order: UnsafeMutablePointer<UInt16>
    private let orderMask: Int
    private let audit: UnsafeMutablePointer<AuditEntry>
    private let auditLimit: Int

    /// - Parameter orderLimit: how many acquisitions the order remembers, a power of two.
    init(lineCount: Int, orderLimit: Int, auditLimit: Int) {
        self.lineCount = lineCount
        self.auditLimit = auditLimit
        counters = Self.words(1).bindMemory(to: UInt64.self, capacity: Self.wordsPerLine)
        holder = UnsafeMutableRawPointer(counters + Slot.holder).assumingMemoryBound(to: Atomic<UInt32>.self)
        lines = Self.words(lineCount).bindMemory(to: Atomic<UInt64>.self, capacity: lineCount * Self.wordsPerLine)
        let words = Self.wordsPerLine
        func place(_ word: Int) -> Int { word % lineCount * words + word }
        places = (place(0), place(1), place(2), place(3))
        orderMask = orderLimit - 1
        order = .allocate(capacity: orderLimit)
        order.initialize(repeating: 0, count: orderLimit)
        audit = .allocate(capacity: max(1, auditLimit))
        audit.initialize(repeating: AuditEntry(entered: 0, left: 0, waited: false), count: max(1, auditLimit))
    }

    func deallocate() {
        UnsafeMutableRawPointer(counters).deallocate()
        UnsafeMutableRawPointer(lines).deallocate()
        order.deallocate()
        audit.deallocate()
    }

    /// Allocates zeroed memory on its own cache lines.
    private static func words(_ lineCount: Int) -> UnsafeMutableRawPointer {
        let bytes = IsolatedAtomic<Bool>.isolationBytes
        let raw = UnsafeMutableRawPointer.allocate(byteCount: lineCount * bytes, alignment: bytes)
        raw.initializeMemory(as: UInt64.self, repeating: 0, count: lineCount * wordsPerLine)
        return raw
    }

    // MARK: critical sections

    /// The critical section of a writer: counts, and breaks the invariant for as long as the work takes.
    ///
    /// - Parameters:
    ///   - thread: the writer, counted from 1.
    ///   - naps: whether the holder sleeps in the middle of the critical section.
    @inline(__always)
    func write(by thread: UInt32, work: inout SpinWork, rounds: UInt64, naps: Bool) -> Visit {
        var visit = Visit(count: counters[Slot.counter] &+ 1)
        visit.stranger = holder.pointee.load(ordering: .relaxed)
        holder.pointee.store(thread, ordering: .relaxed)
        let word = lines[places.0].load(ordering: .relaxed)
        visit.isTorn = !isWhole(word)
        lines[places.0].store(word &+ 1, ordering: .relaxed)
        lines[places.1].store(word &+ 1, ordering: .relaxed)
        if lineCount > 4 { touchFurtherLines() }
        if rounds > 0 { work.run(rounds) }
        if naps { usleep(ThreadLockLoad.holderNapMicroseconds) }
        lines[places.2].store(word &+ 1, ordering: .relaxed)
        lines[places.3].store(word &+ 1, ordering: .relaxed)
        let present = holder.pointee.load(ordering: .relaxed)
        if present != thread {
            // Another thread has entered. If it has already left, it has cleared the marker.
            visit.isTorn = true
            if present != 0 { visit.stranger = present }
        }
        holder.pointee.store(0, ordering: .relaxed)
        counters[Slot.counter] = visit.count
        return visit
    }

    /// The critical section of a reader: checks the shared state before and after its work.
    @inline(__always)
    func read(work: inout SpinWork, rounds: UInt64) -> Visit {
        let word = version
        var visit = Visit(count: word, isTorn: !isWhole(word), stranger: holder.pointee.load(ordering: .relaxed))
        if lineCount > 4 { visit.isTorn = visit.isTorn || !hasFurtherLines() }
        if rounds > 0 { work.run(rounds) }
        if version != word || !isWhole(word) { visit.isTorn = true }
        return visit
    }

    /// How many writers have entered.
    var version: UInt64 {
        @inline(__always) get { lines[places.0].load(ordering: .relaxed) }
    }

    @inline(__always)
    private func isWhole(_ word: UInt64) -> Bool {
        lines[places.1].load(ordering: .relaxed) == word && lines[places.2].load(ordering: .relaxed) == word
            && lines[places.3].load(ordering: .relaxed) == word
    }

    private func touchFurtherLines() {
        for line in 4..<lineCount {
            let word = line * Self.wordsPerLine
            lines[word].store(lines[word].load(ordering: .relaxed) &+ 1, ordering: .relaxed)
        }
    }

    /// Whether the cache lines beyond the first four, which writers increment together, hold equal values.
    private func hasFurtherLines() -> Bool {
        let first = lines[4 * Self.wordsPerLine].load(ordering: .relaxed)
        return (5..<max(5, lineCount)).allSatisfy { lines[$0 * Self.wordsPerLine].load(ordering: .relaxed) == first }
    }

    // MARK: logging by the holder

    /// Notes, in the critical section, which thread acquired; returns how many have been noted.
    @inline(__always)
    func logAcquisition(by thread: UInt16) -> UInt64 {
        let count = counters[Slot.acquisitionCount]
        order[Int(truncatingIfNeeded: count) & orderMask] = thread
        counters[Slot.acquisitionCount] = count &+ 1
        return count &+ 1
    }

    /// Records the release time from inside the critical section; 0 if it isn't measured.
    @inline(__always)
    func noteRelease(at nanoseconds: UInt64) { counters[Slot.release] = nanoseconds }

    /// When the last critical section ended; 0 if that was not measured.
    var lastRelease: UInt64 {
        @inline(__always) get { counters[Slot.release] }
    }

    /// Notes, in the critical section, an audited acquisition. Returns false once the audit is complete.
    func logAudit(_ entry: AuditEntry) -> Bool {
        let count = Int(truncatingIfNeeded: counters[Slot.auditCount])
        guard count >= 0, count < auditLimit else { return false }
        audit[count] = entry
        counters[Slot.auditCount] = UInt64(count + 1)
        return count + 1 < auditLimit
    }

    // MARK: after the trial

    var counter: UInt64 { counters[Slot.counter] }

    /// The threads of the last acquisitions of the window, oldest first.
    var acquisitionOrder: [UInt16] {
        let count = counters[Slot.acquisitionCount]
        let kept = Int(min(count, UInt64(orderMask + 1)))
        let first = Int(truncatingIfNeeded: count) - kept
        return (0..<kept).map { order[(first + $0) & orderMask] }
    }

    /// The audited acquisitions in the order of service.
    var auditEntries: [AuditEntry] {
        let kept = min(auditLimit, Int(truncatingIfNeeded: counters[Slot.auditCount]))
        return (0..<max(0, kept)).map { audit[$0] }
    }
}
