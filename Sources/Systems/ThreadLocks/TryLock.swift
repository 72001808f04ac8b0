import Glibc
import Variants

/// A lock that a thread can ask for without waiting, or for a limited time.
public protocol TryLock: ThreadLock {
    /// Takes the lock if it is free. Never waits.
    func tryLock(_ context: inout Context) -> Bool

    /// Takes the lock if that is possible before `deadline`, a time of CLOCK_MONOTONIC in nanoseconds.
    func lock(_ context: inout Context, before deadline: UInt64) -> Bool
}

extension TryLock {
    /// Polls ``tryLock(_:)`` until the deadline.
    ///
    /// A thread can't leave a lock's queue on a timeout, so it never joins the queue and is overtaken by all threads
    /// that do.
    public func lock(_ context: inout Context, before deadline: UInt64) -> Bool {
        while !tryLock(&context) {
            guard monotonicNanoseconds() < deadline else { return false }
            SpinWait.pause(8)
            sched_yield()
        }
        return true
    }
}

/// A lock without a queue: any thread can take it as soon as it is free, even before threads that wait for it
/// ("barging").
public protocol BargingLock: TryLock {
    /// Waits for the lock after a first try has found it held.
    func contend(_ context: inout Context) -> Acquisition
}

extension BargingLock {
    /// Tries once, and waits if the lock is held.
    @inline(__always)
    public func awaitTurn(_ context: inout Context) -> Acquisition {
        tryLock(&context) ? .immediate : contend(&context)
    }
}

/// A lock whose threads never wait without a limit: they try, and try again after some other work.
public final class TryingLock<Base: TryLock>: ThreadLock {
    /// The context of the lock, and the number of failed tries.
    public struct Context {
        fileprivate var base: Base.Context
        fileprivate var wait: SpinWait
        fileprivate var failures: UInt64 = 0
    }

    private let base: Base
    private let limitNanoseconds: UInt64

    /// Tries `base`, each time for at most `limitNanoseconds`; 0 is a try that never waits.
    public init(_ base: Base, limitNanoseconds: UInt64) {
        self.base = base
        self.limitNanoseconds = limitNanoseconds
    }

    /// Makes a context of the lock.
    public func makeContext(seed: UInt64, patience: Patience) -> Context {
        Context(base: base.makeContext(seed: seed, patience: patience), wait: SpinWait(patience: patience))
    }

    /// Returns the context to the lock.
    public func destroyContext(_ context: Context) { base.destroyContext(context.base) }

    /// Tries until it succeeds.
    @inline(__always)
    public func awaitTurn(_ context: inout Context) -> Acquisition {
        base.tryLock(&context.base) ? .immediate : tryAgain(&context)
    }

    @inline(never)
    private func tryAgain(_ context: inout Context) -> Acquisition {
        context.wait.begin()
        while true {
            let isTaken =
                limitNanoseconds == 0
                ? base.tryLock(&context.base)
                : base.lock(&context.base, before: monotonicNanoseconds() + limitNanoseconds)
            if isTaken { return .waited }
            context.failures &+= 1
            guard context.wait.pass(pauses: 16) else { return .abandoned }
        }
    }

    /// Releases the lock.
    @inline(__always)
    public func unlock(_ context: inout Context) { base.unlock(&context.base) }

    /// Tries that found the lock held for too long.
    public func failedAttempts(_ context: Context) -> UInt64 { context.failures }
}

/// The options of a lock that can be tried, and how its threads ask for it.
struct TryingOptions<Base: SystemOptions>: SystemOptions {
    enum Asking: String, CaseIterable { case lock, `try`, timed }

    let base: Base
    let asking: Asking
    private let limitMicroseconds: Int

    init(_ options: inout OptionReader) {
        base = Base(&options)
        asking = options.choice(
            "ask", default: Asking.lock,
            "lock blocks; try never waits, and timed waits for at most limit-us; both retry on failure")
        limitMicroseconds = options.integer(
            "limit-us", 1...1_000_000, default: 100, "microseconds that a timed request waits before it gives up")
    }

    /// The longest wait of a request that may fail.
    var limitNanoseconds: UInt64 { asking == .timed ? UInt64(limitMicroseconds) * 1_000 : 0 }
}
