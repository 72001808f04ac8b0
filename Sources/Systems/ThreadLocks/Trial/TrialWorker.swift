import CLinux
import Glibc
import Workload

/// A lock of a trial and what it guards.
struct LockSite<Lock: ThreadLock> {
    // Unmanaged, because threads would otherwise contend for the reference count instead of the lock.
    let lock: Unmanaged<Lock>
    let shared: SharedRegion
}

/// One thread's loop: ask, acquire, work, release, think. Generic over the lock and formed where the lock's type is
/// known, so that the loop is compiled for it.
final class TrialWorker<Lock: ThreadLock>: @unchecked Sendable {
    // @unchecked: used by one thread at a time; handed over by starting and joining it.

    private let sites: UnsafePointer<LockSite<Lock>>
    // One for each lock, on cache lines that no other thread uses.
    private let contexts: UnsafeMutablePointer<Lock.Context>
    private let index: Int
    private let control: TrialControl
    private let drain: LatencyDrain
    private let behaviour: ThreadBehaviour
    private let roundsPerNanosecond: Double
    // Whether all requests are writes to a single lock. If so, they are counted under that lock and hand-overs are
    // timed. Otherwise `control` counts them approximately.
    private let writesOneLock: Bool

    private(set) var window = ThreadLockThreadResult()
    /// Critical sections that wrote, over the whole trial.
    private(set) var writes: UInt64 = 0
    private(set) var tornInvariants: UInt64 = 0
    private(set) var overlap: ExclusionEvidence.Overlap?
    private(set) var readers = ReaderAudit()
    private(set) var checksum: UInt64 = 0
    private var rounds: UInt64 = 0
    private var usageAtStart: ThreadUsage?

    init(
        sites: UnsafePointer<LockSite<Lock>>, index: Int, control: TrialControl, roundsPerNanosecond: Double,
        drain: @escaping LatencyDrain
    ) {
        let load = control.load
        self.sites = sites
        self.index = index
        self.control = control
        self.roundsPerNanosecond = roundsPerNanosecond
        self.drain = drain
        behaviour = load.behaviour(of: index)
        writesOneLock = load.lockCount == 1 && !load.hasReaders
        let line = IsolatedAtomic<Bool>.isolationBytes
        let bytes = (load.lockCount * MemoryLayout<Lock.Context>.stride + line - 1) / line * line
        contexts = UnsafeMutableRawPointer.allocate(byteCount: max(bytes, line), alignment: line)
            .bindMemory(to: Lock.Context.self, capacity: load.lockCount)
        var seeds = SplitMix64(seed: load.seed &+ UInt64(index))
        for place in 0..<load.lockCount {
            let context = sites[place].lock.takeUnretainedValue().makeContext(
                seed: seeds.next(), patience: control.patience)
            (contexts + place).initialize(to: context)
        }
    }

    /// Frees the contexts of this thread, when all threads have ended.
    func destroyContexts() {
        for place in 0..<control.load.lockCount {
            let lock = sites[place].lock.takeUnretainedValue()
            window.failedAttempts &+= lock.failedAttempts(contexts[place])
            lock.destroyContext(contexts[place])
        }
        contexts.deinitialize(count: control.load.lockCount)
        UnsafeMutableRawPointer(contexts).deallocate()
    }

    /// The thread's main function.
    func run() {
        if control.load.pinsThreads {
            let processor = clinux_pin_thread(UInt32(index))
            window.pinnedProcessor = processor < 0 ? nil : Int(processor)
        }
        var samples = Samples(drain)
        var think = ThinkTime(
            rounds: Double(behaviour.thinkNanoseconds) * roundsPerNanosecond,
            seed: control.load.seed ^ 0x7468_696E_6B00_0000 &+ UInt64(index))
        var requests = RequestTable(control.load, thread: index)
        control.awaitStart()
        compete(&samples, &think, &requests)
        samples.finish()
        requests.deallocate()
        checksum &+= think.checksum
        control.leave()
    }

    /// The thread's measurements, on their way to the sinks.
    private struct Samples {
        var acquire: LatencyBatch
        var read: LatencyBatch
        var handOver: LatencyBatch

        init(_ drain: @escaping LatencyDrain) {
            acquire = LatencyBatch(.acquire, drain: drain)
            read = LatencyBatch(.read, drain: drain)
            handOver = LatencyBatch(.handOver, drain: drain)
        }

        mutating func finish() {
            acquire.finish()
            read.finish()
            handOver.finish()
        }
    }

    private func compete(_ samples: inout Samples, _ think: inout ThinkTime, _ requests: inout RequestTable) {
        // Locals, not properties: the loop keeps them in registers or on a stack that no other thread shares.
        var work = SpinWork(seed: UInt64(index))
        let length = UInt64(Double(behaviour.criticalSectionNanoseconds) * roundsPerNanosecond)
        var local = window
        var phase = TrialPhase.warmUp
        loop: while true {
            let current = control.phase
            if current != phase {
                noteTransition(from: phase, to: current, &local)
                phase = current
            }
            let request = requests.next()
            let goesOn: Bool
            switch phase {
            case .warmUp where request.isRead: goesOn = reading(request.lock, &work, length) != nil
            case .warmUp: goesOn = warmUpRound(request.lock, &work, length)
            case .window where request.isRead:
                goesOn = measuredRead(request.lock, &work, length, &local, &samples.read)
            case .window: goesOn = measuredRound(request.lock, &work, length, &local, &samples)
            // All threads ask for the first lock, so that there is an order to check.
            case .audit where request.isRead: goesOn = auditedRead(&work, length)
            case .audit: goesOn = auditedRound(&work, length)
            case .finished: break loop
            }
            guard goesOn else { break }
            rounds &+= 1
            if rounds & (TrialControl.roundsPerNote - 1) == 1 { control.noteProgress(ends: !writesOneLock) }
            think.pass()
            // Also sleep without the lock. Otherwise, on a busy core, waiters would never run while it is free.
            if napsNow { usleep(ThreadLockLoad.holderNapMicroseconds) }
        }
        if phase == .window { noteTransition(from: .window, to: .finished, &local) }
        window = local
        checksum = work.checksum
    }

    // Whether this round sleeps. Evaluate it before the acquisition, so that the division stays out of the critical
    // section.
    private var napsNow: Bool {
        @inline(__always) get {
            let interval = control.load.holderNapInterval
            return interval > 0 && rounds % interval == 0
        }
    }

    // MARK: writers

    /// Runs a writer's critical section and records any violation.
    @inline(__always)
    private func write(_ shared: SharedRegion, _ work: inout SpinWork, _ length: UInt64, naps: Bool) -> UInt64 {
        let visit = shared.write(by: UInt32(index + 1), work: &work, rounds: length, naps: naps)
        if visit.isTorn || visit.stranger != 0 { note(visit) }
        writes &+= 1
        return visit.count
    }

    @inline(never)
    private func note(_ visit: SharedRegion.Visit) {
        if visit.isTorn { tornInvariants &+= 1 }
        guard visit.stranger != 0, overlap == nil else { return }
        overlap = ExclusionEvidence.Overlap(thread: index, other: Int(visit.stranger) - 1)
    }

    @inline(__always)
    private func warmUpRound(_ place: Int, _ work: inout SpinWork, _ length: UInt64) -> Bool {
        let naps = napsNow
        let context = contexts + place
        return sites[place].lock._withUnsafeGuaranteedRef { lock in
            guard lock.lock(&context.pointee) != .abandoned else { return false }
            let count = write(sites[place].shared, &work, length, naps: naps)
            lock.unlock(&context.pointee)
            endPhase(.warmUp, after: control.load.warmUp, counted: count, own: rounds)
            return true
        }
    }

    /// Ends a phase once the count under the lock reaches its limit. The thread's own count is checked too, because a
    /// broken lock loses updates.
    @inline(__always)
    private func endPhase(_ phase: TrialPhase, after length: ThreadLockLoad.Length, counted: UInt64, own: UInt64) {
        guard writesOneLock, case .acquisitions(let limit) = length, max(counted, own) >= limit else { return }
        control.advance(from: phase)
    }

    @inline(__always)
    private func measuredRound(
        _ place: Int, _ work: inout SpinWork, _ length: UInt64, _ local: inout ThreadLockThreadResult,
        _ samples: inout Samples
    ) -> Bool {
        let naps = napsNow
        let context = contexts + place
        let shared = sites[place].shared
        let asked = monotonicNanoseconds()
        return sites[place].lock._withUnsafeGuaranteedRef { lock in
            let acquisition = lock.lock(&context.pointee)
            guard acquisition != .abandoned else { return false }
            let acquired = monotonicNanoseconds()
            let lastRelease = shared.lastRelease
            let count = write(shared, &work, length, naps: naps)
            let logged = shared.logAcquisition(by: UInt16(truncatingIfNeeded: index))
            // One release in sixteen is timed: a reading of the clock makes the critical section longer.
            if writesOneLock { shared.noteRelease(at: count & 15 == 0 ? monotonicNanoseconds() : 0) }
            lock.unlock(&context.pointee)
            let released = monotonicNanoseconds()
            // A thread that asked before the release was waiting for it.
            if lastRelease > asked, acquired > lastRelease { samples.handOver.append(acquired &- lastRelease) }
            local.holdNanoseconds &+= released &- acquired
            note(acquisition, after: acquired &- asked, &local, &samples.acquire)
            endPhase(.window, after: control.load.window, counted: logged, own: local.acquisitions)
            return true
        }
    }

    @inline(__always)
    private func note(
        _ acquisition: Acquisition, after waited: UInt64, _ local: inout ThreadLockThreadResult,
        _ samples: inout LatencyBatch
    ) {
        local.acquisitions &+= 1
        local.waitNanoseconds &+= waited
        if waited > local.longestWaitNanoseconds { local.longestWaitNanoseconds = waited }
        if acquisition == .waited { local.contendedAcquisitions &+= 1 }
        samples.append(waited)
    }

    private func auditedRound(_ work: inout SpinWork, _ length: UInt64) -> Bool {
        let naps = napsNow
        let lock = sites[0].lock.takeUnretainedValue()
        // Sequentially consistent draws around the doorway: one that begins after another has ended draws a higher
        // stamp, and neither draw can move into or over the doorway's own atomics.
        let stamp = control.stamp.atomic
        let entered = stamp.pointee.wrappingAdd(1, ordering: .sequentiallyConsistent).oldValue
        lock.enterDoorway(&contexts.pointee)
        let left = stamp.pointee.wrappingAdd(1, ordering: .sequentiallyConsistent).oldValue
        let acquisition = lock.awaitTurn(&contexts.pointee)
        guard acquisition != .abandoned else { return false }
        _ = write(sites[0].shared, &work, length, naps: naps)
        let hasRoom = sites[0].shared.logAudit(
            SharedRegion.AuditEntry(entered: entered, left: left, waited: acquisition == .waited))
        lock.unlock(&contexts.pointee)
        if !hasRoom { control.advance(from: .audit) }
        return true
    }

    // MARK: readers

    /// Performs a read and records any violation. Returns its start time, the number of writers that entered since its
    /// doorway, and whether it waited; nil if the wait was abandoned.
    @inline(__always)
    private func reading(
        _ place: Int, _ work: inout SpinWork, _ length: UInt64
    ) -> (began: UInt64, writersBefore: UInt64, acquisition: Acquisition)? {
        let context = contexts + place
        let shared = sites[place].shared
        var arrived: UInt64 = 0
        var began: UInt64 = 0
        var visit = SharedRegion.Visit()
        let acquisition = sites[place].lock._withUnsafeGuaranteedRef { lock in
            lock.read(&context.pointee, arrived: { arrived = shared.version }) {
                began = monotonicNanoseconds()
                visit = shared.read(work: &work, rounds: length)
            }
        }
        guard acquisition != .abandoned else { return nil }
        if visit.isTorn || visit.stranger != 0 { note(visit) }
        return (began, visit.count &- arrived, acquisition)
    }

    @inline(__always)
    private func measuredRead(
        _ place: Int, _ work: inout SpinWork, _ length: UInt64, _ local: inout ThreadLockThreadResult,
        _ samples: inout LatencyBatch
    ) -> Bool {
        let asked = monotonicNanoseconds()
        guard let reading = reading(place, &work, length) else { return false }
        local.reads &+= 1
        local.holdNanoseconds &+= monotonicNanoseconds() &- reading.began
        note(reading.acquisition, after: reading.began &- asked, &local, &samples)
        return true
    }

    private func auditedRead(_ work: inout SpinWork, _ length: UInt64) -> Bool {
        guard let reading = reading(0, &work, length) else { return false }
        readers.audited &+= 1
        if reading.acquisition == .waited { readers.waited &+= 1 }
        readers.mostWritersBefore = max(readers.mostWritersBefore, reading.writersBefore)
        return true
    }

    @inline(never)
    private func noteTransition(from old: TrialPhase, to new: TrialPhase, _ local: inout ThreadLockThreadResult) {
        if old == .window, let start = usageAtStart { local.note(since: start) }
        if new == .window { usageAtStart = .now() }
    }
}
