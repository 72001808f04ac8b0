import Glibc
import Synchronization
import Testing
import Tier

@testable import ThreadLocks

/// Test-and-set in two steps: another thread can come between the load and the store.
final class NonAtomicLock: ThreadLock {
    struct Context { var wait: SpinWait }
    private let held = IsolatedAtomic(false)

    func makeContext(seed: UInt64, patience: Patience) -> Context {
        Context(wait: SpinWait(patience: patience))
    }
    func awaitTurn(_ context: inout Context) -> Acquisition {
        context.wait.begin()
        while held.atomic.pointee.load(ordering: .acquiring) {
            guard context.wait.pass(pauses: 4) else { return .abandoned }
        }
        // Widen the window between load and store, so that one core, or two busy ones, show the fault too.
        usleep(200)
        held.atomic.pointee.store(true, ordering: .sequentiallyConsistent)
        return .immediate
    }
    func unlock(_ context: inout Context) {
        held.atomic.pointee.store(false, ordering: .releasing)
    }
}

/// A ticket lock with tickets of `bits` bits and a comparison that doesn't survive their wrapping: the ticket just
/// below the wrap is larger than the number served after it, and its holder's successors enter without waiting.
final class WrappingTicketLock: ThreadLock {
    struct Context {
        var wait: SpinWait
        var ticket: UInt32 = 0
    }
    static var isFirstComeFirstServed: Bool { true }
    private let next = IsolatedAtomic<UInt32>(0)
    private let serving = IsolatedAtomic<UInt32>(0)
    private let mask: UInt32

    init(bits: UInt32) {
        mask = (1 << bits) - 1
    }

    func makeContext(seed: UInt64, patience: Patience) -> Context {
        Context(wait: SpinWait(patience: patience))
    }
    func enterDoorway(_ context: inout Context) {
        context.ticket = next.atomic.pointee.wrappingAdd(1, ordering: .relaxed).oldValue & mask
    }
    func awaitTurn(_ context: inout Context) -> Acquisition {
        context.wait.begin()
        // Should be `!=`: a ticket that has wrapped to 0 is below any number being served.
        while serving.atomic.pointee.load(ordering: .acquiring) & mask < context.ticket {
            guard context.wait.pass(pauses: 4) else { return .abandoned }
        }
        return .immediate
    }
    func unlock(_ context: inout Context) {
        serving.atomic.pointee.wrappingAdd(1, ordering: .releasing)
    }
}

/// A queue lock with one of two faults.
final class BrokenQueueLock: ThreadLock {
    enum Fault { case forgetsToLink, forgetsToWait }

    struct Context {
        var wait: SpinWait
        let node: QueueNode
        var hasPredecessor = false
    }
    static var isFirstComeFirstServed: Bool { true }
    private let tail = IsolatedAtomic<UnsafeMutableRawPointer?>(nil)
    private let fault: Fault

    init(_ fault: Fault) {
        self.fault = fault
    }

    func makeContext(seed: UInt64, patience: Patience) -> Context {
        Context(wait: SpinWait(patience: patience), node: .allocate())
    }
    func destroyContext(_ context: Context) {
        context.node.deallocate()
    }
    func enterDoorway(_ context: inout Context) {
        let node = context.node
        node.next.pointee.store(nil, ordering: .relaxed)
        node.gate.close()
        let last = QueueNode(tail.atomic.pointee.exchange(node.address, ordering: .acquiringAndReleasing))
        context.hasPredecessor = last != nil
        if fault == .forgetsToLink { return }
        last?.next.pointee.store(node.address, ordering: .releasing)
    }
    func awaitTurn(_ context: inout Context) -> Acquisition {
        guard context.hasPredecessor else { return .immediate }
        if fault == .forgetsToWait { return .waited }
        return context.node.gate.pass(&context.wait) == nil ? .abandoned : .waited
    }
    func unlock(_ context: inout Context) {
        let isFreed = tail.atomic.pointee.compareExchange(
            expected: context.node.address, desired: nil, ordering: .releasing
        ).exchanged
        if !isFreed { context.node.awaitSuccessor(&context.wait)?.gate.open(wakes: false) }
    }
}

/// A reader-writer lock with one of two faults: readers don't validate their reads, or they wait until ten more writers
/// have passed.
final class BrokenReaderLock: ThreadLock {
    enum Fault { case readsWithoutValidating, letsWritersPass }

    static var mostWritersBeforeReader: UInt64? { 1 }
    private let inner = TestAndTestAndSetLock()
    private let written = IsolatedAtomic<UInt32>(0)
    private let fault: Fault

    init(_ fault: Fault) { self.fault = fault }

    func makeContext(seed: UInt64, patience: Patience) -> TestAndTestAndSetLock.Context {
        inner.makeContext(seed: seed, patience: patience)
    }
    func awaitTurn(_ context: inout TestAndTestAndSetLock.Context) -> Acquisition { inner.awaitTurn(&context) }
    func unlock(_ context: inout TestAndTestAndSetLock.Context) {
        written.atomic.pointee.wrappingAdd(1, ordering: .relaxed)
        inner.unlock(&context)
    }
    func read(
        _ context: inout TestAndTestAndSetLock.Context, arrived: () -> Void, _ section: () -> Void
    ) -> Acquisition {
        arrived()
        if fault == .readsWithoutValidating {
            section()
            return .immediate
        }
        let before = written.atomic.pointee.load(ordering: .relaxed)
        // Bound the wait, because the writers may have finished.
        for _ in 0..<200 where written.atomic.pointee.load(ordering: .relaxed) &- before < 10 { usleep(50) }
        guard inner.lock(&context) != .abandoned else { return .abandoned }
        section()
        inner.unlock(&context)
        return .waited
    }
}

/// A lock that provides mutual exclusion and claims to be FIFO, but serves the quickest thread.
final class QueueJumpingLock: ThreadLock {
    struct Context {
        var inner: TestAndTestAndSetLock.Context
        var acquisitions = 0
        let isPolite: Bool
    }
    static var isFirstComeFirstServed: Bool { true }
    private let inner = TestAndTestAndSetLock()
    private let contexts = IsolatedAtomic<UInt32>(0)
    private let served = IsolatedAtomic<UInt32>(0)

    func makeContext(seed: UInt64, patience: Patience) -> Context {
        let index = contexts.atomic.pointee.wrappingAdd(1, ordering: .relaxed).oldValue
        return Context(inner: inner.makeContext(seed: seed, patience: patience), isPolite: index == 0)
    }
    func awaitTurn(_ context: inout Context) -> Acquisition {
        context.acquisitions += 1
        if context.isPolite, context.acquisitions % 8 == 1 { letOthersPass() }
        return inner.awaitTurn(&context.inner)
    }
    func unlock(_ context: inout Context) {
        served.atomic.pointee.wrappingAdd(1, ordering: .relaxed)
        inner.unlock(&context.inner)
    }

    /// Waits until a later request must have overtaken this one, given that each other thread had at most one pending.
    /// The wait is bounded, because the others may have finished.
    private func letOthersPass() {
        let others = contexts.atomic.pointee.load(ordering: .relaxed) - 1
        let before = served.atomic.pointee.load(ordering: .relaxed)
        for _ in 0..<2000 {
            if served.atomic.pointee.load(ordering: .relaxed) &- before > others { return }
            usleep(500)
        }
    }
}

@Suite("Planted faults in locks", .takingTurns, .serialized, .timeLimit(.minutes(20)))
struct PlantedFaultTests {
    // Every holder naps between reading and writing the shared words, so 500 acquisitions show the fault of a lock.
    static let load = ThreadLockLoad.contended.with {
        $0.holderNapInterval = 1
        $0.window = .acquisitions(500)
        $0.auditedAcquisitions = 200
    }

    private func run(_ lock: some ThreadLock, load: ThreadLockLoad = load) throws -> ThreadLockResult {
        try ThreadLockTrial.run(lock, load: load)
    }

    @Test("a test-and-set that isn't atomic is caught by the exclusion check, which names both holders")
    func nonAtomic() throws {
        let exclusion = try run(NonAtomicLock()).exclusion
        #expect(!exclusion.isUpheld)
        let overlap = try #require(exclusion.overlap)
        #expect(overlap.thread != overlap.other)
        #expect((0..<4).contains(overlap.thread) && (0..<4).contains(overlap.other))
    }

    @Test("a reader that doesn't validate its read is caught")
    func readerWithoutValidation() throws {
        let load = Self.load.with { $0.behaviour.readShare = 0.5 }
        #expect(try !run(BrokenReaderLock(.readsWithoutValidating), load: load).exclusion.isUpheld)
    }

    @Test("readers that let more writers pass than the lock promises are caught by their audit")
    func impoliteWriters() throws {
        let load = Self.load.with {
            $0.exceptions = [ThreadBehaviour(readShare: 1)]
            $0.auditedAcquisitions = 1_000
        }
        // On a busy machine the reader may not run before the writers have ended.
        let isCaught = try (0..<10).contains { _ in
            let result = try run(BrokenReaderLock(.letsWritersPass), load: load)
            #expect(result.exclusion.isUpheld)
            return result.readers.map { $0.mostWritersBefore > 1 } ?? false
        }
        #expect(isCaught)
    }

    @Test("a ticket that isn't waited for after wrapping is caught by the exclusion check")
    func wrappingTicket() throws {
        // A thread that walks in between two holders does no harm, but leaves one waiting forever: such a trial stalls.
        let load = Self.load.with { $0.stallNanoseconds = 1_000_000_000 }
        let isCaught = try (0..<10).contains { _ in
            try !run(WrappingTicketLock(bits: 6), load: load).exclusion.isUpheld
        }
        #expect(isCaught)
    }

    @Test("a queue whose waiters don't wait is caught by the exclusion check")
    func queueWithoutWaiting() throws {
        #expect(try !run(BrokenQueueLock(.forgetsToWait)).exclusion.isUpheld)
    }

    @Test("a queue that forgets to link its waiters ends as a stall, not as a hang")
    func queueWithoutLink() throws {
        // Other tests need a long stall limit for busy machines. Here the threads never run again, so a short one is
        // safe.
        let load = Self.load.with { $0.stallNanoseconds = 1_000_000_000 }
        #expect(try run(BrokenQueueLock(.forgetsToLink), load: load).isStalled)
    }

    @Test("a lock that only claims to queue is caught by the order audit")
    func queueJumper() throws {
        let load = Self.load.with { $0.auditedAcquisitions = 4096 }
        // On a busy machine the thread that is to be overtaken may be alone for a while.
        let isCaught = try (0..<10).contains { _ in
            let result = try run(QueueJumpingLock(), load: load)
            #expect(result.exclusion.isUpheld)
            return result.order.map { $0.overtakes > 0 } ?? false
        }
        #expect(isCaught)
    }
}
