import Variants

/// Runs an in-process lock on dedicated threads, checks its correctness and measures its cost.
public enum ThreadLockTrial {
    /// Runs the lock that `text` names, such as `ttas` or `ticket[spin-limit=64]`, under `load`.
    ///
    /// Blocks the calling thread for the length of the trial; call it from a thread or queue of its own.
    ///
    /// - Parameter makeSink: makes the sink for the acquire latencies of thread `i`, in nanoseconds.
    /// - Returns: the result, and the sinks by thread.
    /// - Throws: `ThreadLockError` if the lock, an option or the load isn't valid, or the system refuses a thread.
    public static func run<Sink: LatencySink>(
        lock text: String, load: ThreadLockLoad, makeSink: (Int) -> Sink
    ) throws(ThreadLockError) -> (result: ThreadLockResult, sinks: [Sink]) {
        let variant: Variant
        do throws(OptionError) { variant = try Variant(parsing: text) } catch { throw .options(error) }
        return try run(
            try ThreadLockCatalogue.entry(named: variant.system), variant.options, load: load, makeSink: makeSink)
    }

    /// Runs the lock of `entry`, which need not be in the catalogue. Otherwise as `run(lock:load:makeSink:)` by name.
    public static func run<Sink: LatencySink>(
        _ entry: ThreadLockEntry, _ options: VariantOptions, load: ThreadLockLoad, makeSink: (Int) -> Sink
    ) throws(ThreadLockError) -> (result: ThreadLockResult, sinks: [Sink]) {
        try load.validate()
        let boxes = (0..<load.threads).map { SinkBox(makeSink($0)) }
        let name = Variant(system: entry.descriptor.name, options: options).description
        let result = try entry.trial(
            options, name, load, boxes.map { box in { box.sink.record(contentsOf: $0, of: $1) } })
        return (result, boxes.map(\.sink))
    }

    /// The trial itself. The load is valid; there is a lock for each of `lockCount`, and a drain for each thread.
    static func execute<Lock: ThreadLock>(
        _ locks: [Lock], name: String, load: ThreadLockLoad, drains: [LatencyDrain]
    ) throws(ThreadLockError) -> ThreadLockResult {
        try conduct(locks, name: name, load: load, drains: drains) { $0.run() }
    }

    /// - Parameter work: a thread's loop. Only that is compiled for each lock.
    @inline(never) @_semantics("optimize.sil.specialize.generic.never")
    private static func conduct<Lock: ThreadLock>(
        _ locks: [Lock], name: String, load: ThreadLockLoad, drains: [LatencyDrain],
        work: @escaping @Sendable (TrialWorker<Lock>) -> Void
    ) throws(ThreadLockError) -> ThreadLockResult {
        // The threads refer to the locks without counting references.
        defer { withExtendedLifetime(locks) {} }
        let roundsPerNanosecond = SpinWork.calibrate()
        let control = TrialControl(load: load)
        // Only the first lock's order is kept.
        let sites = locks.enumerated().map { index, lock in
            LockSite(
                lock: .passUnretained(lock),
                shared: SharedRegion(
                    lineCount: load.sharedCacheLines,
                    orderLimit: index == 0 ? ThreadLockResult.acquisitionOrderLimit : 1,
                    auditLimit: index == 0 ? load.auditedAcquisitions : 0))
        }
        defer { for site in sites { site.shared.deallocate() } }
        let memory = UnsafeMutablePointer<LockSite<Lock>>.allocate(capacity: sites.count)
        memory.initialize(from: sites, count: sites.count)
        defer { memory.deallocate() }
        let workers = drains.enumerated().map { index, drain in
            TrialWorker(
                sites: memory, index: index, control: control, roundsPerNanosecond: roundsPerNanosecond, drain: drain)
        }
        let isStalled: Bool
        do throws(ThreadLockError) {
            let threads = try TrialThread.start(workers.map { worker in { work(worker) } }, control)
            control.start()
            isStalled = control.conduct()
            for thread in threads { thread.join() }
        } catch {
            for worker in workers { worker.destroyContexts() }
            throw error
        }
        for worker in workers { worker.destroyContexts() }
        return result(name: name, workers, regions: sites.map(\.shared), control, isStalled: isStalled)
    }

    private static func result<Lock: ThreadLock>(
        name: String, _ workers: [TrialWorker<Lock>], regions: [SharedRegion], _ control: TrialControl, isStalled: Bool
    ) -> ThreadLockResult {
        let audit = regions[0].auditEntries
        var readers = ReaderAudit()
        for worker in workers {
            readers.audited += worker.readers.audited
            readers.waited += worker.readers.waited
            readers.mostWritersBefore = max(readers.mostWritersBefore, worker.readers.mostWritersBefore)
        }
        return ThreadLockResult(
            lock: name, claimsFirstComeFirstServed: Lock.isFirstComeFirstServed,
            promisedWritersBeforeReader: Lock.mostWritersBeforeReader,
            windowNanoseconds: control.windowNanoseconds, threads: workers.map(\.window),
            exclusion: ExclusionEvidence(
                acquisitions: workers.reduce(0) { $0 + $1.writes },
                sharedCounter: regions.reduce(0) { $0 &+ $1.counter },
                tornInvariants: workers.reduce(0) { $0 + $1.tornInvariants },
                overlap: workers.lazy.compactMap(\.overlap).first),
            order: audit.isEmpty ? nil : OrderAudit(audit), readers: readers.audited == 0 ? nil : readers,
            acquisitionOrder: regions[0].acquisitionOrder, isStalled: isStalled)
    }
}
