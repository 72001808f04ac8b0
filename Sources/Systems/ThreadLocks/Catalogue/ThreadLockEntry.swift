import Variants

/// An in-process lock that can be selected by name.
public struct ThreadLockEntry: Sendable {
    /// Name, source, options.
    public let descriptor: SystemDescriptor
    /// Runs a trial, given the options, the name for the result, a valid load and a drain for each thread. The closure
    /// is formed where the lock's type is known, so the loop behind it is specialised for that lock.
    let trial:
        @Sendable (VariantOptions, String, ThreadLockLoad, [LatencyDrain]) throws(ThreadLockError) -> ThreadLockResult

    /// Measures total acquisitions per second without instrumentation, or returns nil if mutual exclusion was violated.
    ///
    /// `section` and `think` are the rounds of work inside and outside the critical section.
    public let barePace:
        @Sendable (_ threads: Int, _ nanoseconds: UInt64, _ section: UInt64, _ think: UInt64) throws(ThreadLockError)
            -> Double?

    /// An entry whose `make` creates a new, unlocked lock for each trial.
    public init<Lock: ThreadLock, Options: SystemOptions>(
        name: String, summary: String, source: String, make: @escaping @Sendable (Options) -> Lock
    ) {
        self.init(name: name, summary: summary, source: source, makeForThreads: { options, _ in make(options) })
    }

    /// An entry for a lock that must know the number of threads.
    init<Lock: ThreadLock, Options: SystemOptions>(
        name: String, summary: String, source: String, makeForThreads make: @escaping @Sendable (Options, Int) -> Lock
    ) {
        let descriptor = Self.descriptor(name, summary, source, Options.self)
        self.descriptor = descriptor
        trial = { (chosen, name, load, drains) throws(ThreadLockError) in
            let options: Options = try Self.options(chosen, descriptor)
            let locks = (0..<load.lockCount).map { _ in make(options, load.threads) }
            return try ThreadLockTrial.execute(locks, name: name, load: load, drains: drains)
        }
        barePace = { (threads, nanoseconds, section, think) throws(ThreadLockError) in
            try BareLoop(make(Options(), threads), section: section, think: think).run(
                threads: threads, nanoseconds: nanoseconds)
        }
    }

    /// An entry for a ``TryLock``, with extra options that select blocking, non-blocking or timed acquisition.
    public init<Lock: TryLock, Options: SystemOptions>(
        name: String, summary: String, source: String, make: @escaping @Sendable (Options) -> Lock
    ) {
        let descriptor = Self.descriptor(name, summary, source, TryingOptions<Options>.self)
        self.descriptor = descriptor
        trial = { (chosen, name, load, drains) throws(ThreadLockError) in
            let options: TryingOptions<Options> = try Self.options(chosen, descriptor)
            let locks = (0..<load.lockCount).map { _ in make(options.base) }
            guard options.asking != .lock else {
                return try ThreadLockTrial.execute(locks, name: name, load: load, drains: drains)
            }
            let tried = locks.map { TryingLock($0, limitNanoseconds: options.limitNanoseconds) }
            return try ThreadLockTrial.execute(tried, name: name, load: load, drains: drains)
        }
        barePace = { (threads, nanoseconds, section, think) throws(ThreadLockError) in
            try BareLoop(make(Options()), section: section, think: think).run(
                threads: threads, nanoseconds: nanoseconds)
        }
    }

    private init(_ entry: ThreadLockEntry, notes: SystemNotes) {
        descriptor = entry.descriptor.noting(notes)
        trial = entry.trial
        barePace = entry.barePace
    }

    /// This entry with notes.
    func noting(_ notes: SystemNotes) -> ThreadLockEntry { ThreadLockEntry(self, notes: notes) }

    private static func descriptor<Options: SystemOptions>(
        _ name: String, _ summary: String, _ source: String, _ options: Options.Type
    ) -> SystemDescriptor {
        SystemDescriptor(
            name: name, family: .locks, summary: summary, source: source, options: options, defaultNodes: 1,
            nodeRange: 1...1)
    }

    private static func options<Options: SystemOptions>(
        _ chosen: VariantOptions, _ descriptor: SystemDescriptor
    ) throws(ThreadLockError) -> Options {
        do throws(OptionError) { return try Options(chosen, for: descriptor) } catch { throw .options(error) }
    }
}
