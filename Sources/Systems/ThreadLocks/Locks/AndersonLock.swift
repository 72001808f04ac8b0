import Synchronization

/// The array-based queueing lock (Anderson, IEEE TPDS 1(1), 1990, section 4.2).
///
/// A thread takes the next slot of a ring and waits at that slot's gate, which its predecessor opens. There must be at
/// least as many slots as threads. First come, first served.
public final class AndersonLock: ThreadLock, @unchecked Sendable {
    // @unchecked: the pointer is constant and leads to gates, which are atomic.

    /// One thread's slot.
    public struct Context {
        fileprivate var wait: SpinWait
        fileprivate var gate: Gate
        fileprivate var place: UInt32 = 0
    }

    /// True: threads are served in slot order.
    public static var isFirstComeFirstServed: Bool { true }

    private let options: OwnWordOptions
    private let places: UnsafeMutableRawPointer
    // The number of slots minus one. The number is a power of two, so indexing stays correct when the counter wraps.
    private let mask: UInt32
    private let nextPlace = IsolatedAtomic<UInt32>(0)
    private let contexts = Atomic<UInt32>(0)
    private static var placeBytes: Int { IsolatedAtomic<Bool>.isolationBytes }

    /// Creates a free lock for at most `threads` threads.
    public init(_ options: OwnWordOptions = OwnWordOptions(), threads: Int) {
        precondition((1...65_536).contains(threads), "the ring has a place for each of 1 to 65,536 threads")
        self.options = options
        var count = 1
        while count < threads { count *= 2 }
        mask = UInt32(count - 1)
        places = .allocate(byteCount: count * Self.placeBytes, alignment: Self.placeBytes)
        places.initializeMemory(as: UInt64.self, repeating: 0, count: count * Self.placeBytes / 8)
        gate(0).open(wakes: false)
    }

    deinit { places.deallocate() }

    /// Creates a thread's context. There can't be more contexts than slots.
    public func makeContext(seed: UInt64, patience: Patience) -> Context {
        let earlier = contexts.wrappingAdd(1, ordering: .relaxed).oldValue
        precondition(earlier <= mask, "the lock was made for fewer threads")
        return Context(wait: SpinWait(options.waiting, patience: patience), gate: gate(0))
    }

    /// Lets another thread have a context.
    public func destroyContext(_ context: Context) { contexts.wrappingSubtract(1, ordering: .relaxed) }

    @inline(__always)
    private func gate(_ number: UInt32) -> Gate {
        Gate(at: places + Int(number & mask) &* Self.placeBytes)
    }

    /// Takes the next slot.
    @inline(__always)
    public func enterDoorway(_ context: inout Context) {
        // Acquiring and releasing: before a slot is reused, its last user has closed the gate and some thread has
        // incremented the counter. Only these increments make the closed gate visible to the new user.
        context.place = nextPlace.atomic.pointee.wrappingAdd(1, ordering: .acquiringAndReleasing).oldValue
        context.gate = gate(context.place)
    }

    /// Waits until the gate of the slot is open.
    @inline(__always)
    public func awaitTurn(_ context: inout Context) -> Acquisition {
        if context.gate.isOpen { return .immediate }
        return context.gate.pass(&context.wait) == nil ? .abandoned : .waited
    }

    /// Closes this thread's gate for the slot's next user, and opens the next gate.
    @inline(__always)
    public func unlock(_ context: inout Context) {
        context.gate.close()
        gate(context.place &+ 1).open(wakes: options.waiting.parks)
    }
}
