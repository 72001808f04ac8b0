import CLinux
import Dispatch
import Glibc
import Measurement
import Synchronization

/// A serial queue and the descriptors that it watches. A Dispatch read source on an epoll set wakes the loop, which
/// then handles ready descriptors until none are left.
///
/// Once awake, the loop lingers for up to a millisecond in the epoll set itself before returning control to the source.
/// Under traffic, a message therefore wakes one thread instead of two (the source's and the queue's).
///
/// One source over an epoll set handles 50% more requests than a source for each connection, since a wake-up of the
/// source costs more than the read it announces.
///
/// After each pass over the ready descriptors, the pass handlers step the protocols' `passEnded`, hand batches to the
/// log and flush the sockets.
///
/// The loop doesn't spin, because that would distort the measured processor time. It doesn't use `io_uring` either. In
/// models written in C, batched sends and receives saved no processor time over epoll (8.3 against 8.0 µs a request). A
/// linked write and sync saved only 2 to 6 %.
public final class EventLoop: @unchecked Sendable {  // everything mutable is confined to `queue`
    /// The queue that everything on this loop runs on.
    public let queue: DispatchQueue
    private let epoll: Int32
    private let timer: Int32
    /// Wakes the loop when ``perform(_:)`` adds to its mailbox.
    let event: Int32
    private let mailbox = Mutex(Mailbox())
    private var source: (any DispatchSourceRead)?
    private var handlers: ContiguousArray<Handler?> = []
    private var generations: ContiguousArray<UInt32> = []
    private var freeSlots: [Int] = []
    private var passHandlers: [() -> Void] = []
    private var deadlineSources: [() -> UInt64] = []
    private var timerHandlers: [(UInt64) -> Void] = []
    private var armedDeadline = UInt64.max
    private var tokens = [UInt64](repeating: 0, count: 64)
    private var readiness = [UInt32](repeating: 0, count: 64)
    private var isStopped = false
    /// The loop's alarms, which cost nothing until they are first used. Only on the loop.
    package var alarms: Alarms {
        if let madeAlarms { return madeAlarms }
        let alarms = Alarms(self)
        madeAlarms = alarms
        return alarms
    }
    private var madeAlarms: Alarms?
    /// Processor time of the wake-ups that have ended.
    private var usageBefore = LoopUsage()
    /// The thread's processor time when the current wake-up began.
    private var wakeStart: UInt64?

    private struct Mailbox {
        var letters: [@Sendable () -> Void] = []
        /// The event descriptor is about to be closed: its number may soon be another file's.
        var isClosed = false
    }

    /// Called when a descriptor is ready: readable, writable, broken.
    package typealias Handler = (_ isReadable: Bool, _ isWritable: Bool, _ isBroken: Bool) -> Void

    private static let timerToken = UInt64.max
    private static let eventToken = UInt64.max - 1
    private static let lingerMilliseconds: Int32 = 1
    /// The minimum time for which the loop occupies its queue while there is traffic. A new wake-up by the source
    /// delays the next message by tens of microseconds, which at this interval is too rare to affect the 99th
    /// percentile.
    private static let stayNanoseconds: UInt64 = 20_000_000

    /// A loop with a queue of its own.
    ///
    /// - Parameter label: the queue's name, for debuggers.
    public init(label: String) throws(RuntimeError) {
        queue = DispatchQueue(label: label)
        epoll = clinux_epoll_create()
        guard epoll >= 0 else { throw .socket(call: "epoll_create", reason: Socket.reason()) }
        timer = clinux_timer_create()
        event = clinux_event_create()
        guard timer >= 0, clinux_epoll_add(epoll, timer, CLINUX_READABLE, Self.timerToken) == 0,
            event >= 0, clinux_epoll_add(epoll, event, CLINUX_READABLE, Self.eventToken) == 0
        else {
            let reason = Socket.reason()
            for descriptor in [epoll, timer, event] where descriptor >= 0 { close(descriptor) }
            throw .socket(call: "timerfd_create or eventfd", reason: reason)
        }
        let source = DispatchSource.makeReadSource(fileDescriptor: epoll, queue: queue)
        self.source = source
        source.setEventHandler { [unowned self] in wake() }
        let descriptors = [epoll, timer, event]
        source.setCancelHandler { for descriptor in descriptors { close(descriptor) } }
        source.activate()
    }

    deinit {
        source?.cancel()
    }

    /// Stops the loop. The owners of watched descriptors must still close them.
    public func stop() {
        dispatchPrecondition(condition: .onQueue(queue))
        guard !isStopped else { return }
        isStopped = true
        mailbox.withLock { $0.isClosed = true }
        source?.cancel()
        source = nil
        handlers.removeAll()
        passHandlers.removeAll()
        timerHandlers.removeAll()
        deadlineSources.removeAll()
        madeAlarms = nil
    }

    /// Runs a closure on the loop, in one of its passes; after ``stop()`` it is dropped. Callable from any thread.
    public func perform(_ body: @escaping @Sendable () -> Void) {
        mailbox.withLock { mailbox in
            guard !mailbox.isClosed else { return }
            mailbox.letters.append(body)
            guard mailbox.letters.count == 1 else { return }
            // Under the lock, so that the descriptor can't be closed, and its number used again, before it is written
            // to.
            var one: UInt64 = 1
            write(event, &one, 8)
        }
    }

    /// Runs a closure in the loop's next pass and waits for its result. Under traffic this is faster than waiting for
    /// the queue. Callable from any thread except the loop's.
    public func ask<Answer: Sendable>(_ body: @escaping @Sendable () -> Answer) -> Answer {
        let answer = LoopAnswer<Answer>()
        perform { answer.give(body()) }
        while !answer.isGiven(within: .milliseconds(100)) {
            // A stopped loop never answers, but its queue still runs.
            if mailbox.withLock({ $0.isClosed }) { return queue.sync { body() } }
        }
        return answer.value ?? queue.sync { body() }
    }

    /// Processor time of this loop's passes until now. Only on the loop.
    public var usage: LoopUsage {
        var usage = usageBefore
        if let wakeStart { usage.add(since: wakeStart) }
        return usage
    }

    private func openMailbox() {
        var count: UInt64 = 0
        read(event, &count, 8)
        let letters = mailbox.withLock { mailbox in
            defer { mailbox.letters = [] }
            return mailbox.letters
        }
        for letter in letters where !isStopped { letter() }
    }

    private func wake() {
        guard !isStopped else { return }
        let start = MonotonicClock.threadCPU()
        wakeStart = start
        let end = MonotonicClock.now() &+ Self.stayNanoseconds
        // Bounded, so that other work on the queue can run too; the source fires again while descriptors are ready.
        var pass = 0
        while pass < 64 || MonotonicClock.now() < end {
            let patience = pass == 0 ? 0 : Self.lingerMilliseconds
            let count = Int(clinux_epoll_poll(epoll, &tokens, &readiness, patience))
            guard count > 0 else { break }
            for position in 0..<count { dispatch(tokens[position], readiness[position]) }
            endPass()
            if isStopped { break }
            pass += 1
        }
        wakeStart = nil
        usageBefore.add(since: start)
    }

    private func dispatch(_ token: UInt64, _ ready: UInt32) {
        if token == Self.timerToken {
            var expirations: UInt64 = 0
            _ = read(timer, &expirations, 8)
            armedDeadline = .max
            let now = MonotonicClock.now()
            for handler in timerHandlers { handler(now) }
            return
        }
        if token == Self.eventToken { return openMailbox() }
        let slot = Int(truncatingIfNeeded: token & 0xFFFF_FFFF)
        guard slot < handlers.count, generations[slot] == UInt32(truncatingIfNeeded: token >> 32) else { return }
        handlers[slot]?(ready & CLINUX_READABLE != 0, ready & CLINUX_WRITABLE != 0, ready & CLINUX_BROKEN != 0)
    }

    private func endPass() {
        for handler in passHandlers { handler() }
        var next = UInt64.max
        for deadline in deadlineSources { next = min(next, deadline()) }
        guard next < armedDeadline else { return }
        armedDeadline = next
        clinux_timer_set(timer, max(next, 1))
    }

    /// Watches a descriptor and returns its slot. Only on the queue.
    package func watch(_ fd: Int32, interest: UInt32, _ handler: @escaping Handler) throws(RuntimeError) -> Int {
        let slot: Int
        if let free = freeSlots.popLast() {
            slot = free
            handlers[slot] = handler
        } else {
            slot = handlers.count
            handlers.append(handler)
            generations.append(0)
        }
        guard clinux_epoll_add(epoll, fd, interest, token(slot)) == 0 else {
            release(slot)
            throw .socket(call: "epoll_ctl", reason: Socket.reason())
        }
        return slot
    }

    /// Changes the events that a descriptor is watched for.
    package func change(_ fd: Int32, slot: Int, interest: UInt32) {
        _ = clinux_epoll_modify(epoll, fd, interest, token(slot))
    }

    package func unwatch(_ fd: Int32, slot: Int) {
        guard !isStopped else { return }
        _ = clinux_epoll_remove(epoll, fd)
        release(slot)
    }

    private func release(_ slot: Int) {
        handlers[slot] = nil
        generations[slot] &+= 1
        freeSlots.append(slot)
    }

    private func token(_ slot: Int) -> UInt64 {
        UInt64(generations[slot]) << 32 | UInt64(slot)
    }

    /// Adds a handler that runs at the end of every pass.
    public func onPassEnd(_ handler: @escaping () -> Void) {
        passHandlers.append(handler)
    }

    /// Adds a source of deadlines and a handler that runs when the earliest is due; a deadline of `.max` means none.
    public func onTimer(next: @escaping () -> UInt64, _ handler: @escaping (_ now: UInt64) -> Void) {
        deadlineSources.append(next)
        timerHandlers.append(handler)
    }
}

/// The time that a loop's passes have used.
public struct LoopUsage: Sendable {
    /// Processor time in nanoseconds.
    public private(set) var processorNanoseconds: UInt64 = 0
    /// Times the loop was woken.
    public private(set) var wakes: UInt64 = 0

    /// Adds a wake-up that began when the thread had used `processor` nanoseconds.
    mutating func add(since processor: UInt64) {
        processorNanoseconds &+= MonotonicClock.threadCPU() &- processor
        wakes += 1
    }
}

/// The result of a closure that another thread has submitted to a loop.
private final class LoopAnswer<Answer: Sendable>: Sendable {
    private let given = Mutex<Answer?>(nil)
    private let arrived = DispatchSemaphore(value: 0)

    var value: Answer? { given.withLock { $0 } }

    func give(_ answer: Answer) {
        given.withLock { $0 = answer }
        arrived.signal()
    }

    func isGiven(within time: DispatchTimeInterval) -> Bool { arrived.wait(timeout: .now() + time) == .success }
}
