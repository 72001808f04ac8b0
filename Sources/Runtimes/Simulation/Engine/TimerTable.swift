import ProtocolKit

/// The timers of one node or client.
///
/// Postponing a timer leaves its event in the queue; when the event fires, it is rescheduled for the new deadline. So a
/// time-out that every message resets needs no event per message.
@usableFromInline
struct TimerTable {
    struct Timer {
        /// The timer's deadline; 0 if it isn't set.
        var deadline = UInt64(0)
        /// When its queued event fires; 0 if there is none.
        var queuedAt = UInt64(0)
        /// Changes with every update, so that an expired timer isn't delivered if it has since been reset or cancelled.
        var generation = UInt32(0)
    }

    enum Event {
        case due(generation: UInt32)
        case later(UInt64)
        case stale
    }

    private var small: [Timer] = []
    private var large: [UInt32: Timer] = [:]
    private var changes = UInt32(0)

    private subscript(id: UInt32) -> Timer {
        get { id < 64 ? (Int(id) < small.count ? small[Int(id)] : Timer()) : large[id] ?? Timer() }
        @inline(__always) set {
            if Int(id) < small.count { small[Int(id)] = newValue } else { add(id, newValue) }
        }
    }

    @inline(never)
    private mutating func add(_ id: UInt32, _ timer: Timer) {
        guard id < 64 else { return large[id] = timer }
        while small.count <= Int(id) { small.append(Timer()) }
        small[Int(id)] = timer
    }

    /// Sets a timer; true when its event has to be scheduled.
    mutating func set(_ id: TimerID, at deadline: UInt64) -> Bool {
        var timer = self[id.rawValue]
        timer.deadline = deadline
        changes &+= 1
        timer.generation = changes
        let needsEvent = timer.queuedAt == 0 || timer.queuedAt > deadline
        if needsEvent { timer.queuedAt = deadline }
        self[id.rawValue] = timer
        return needsEvent
    }

    @usableFromInline
    mutating func cancel(_ id: TimerID) {
        guard id.rawValue < 64 else {
            large[id.rawValue] = nil
            return
        }
        changes &+= 1
        self[id.rawValue].deadline = 0
        self[id.rawValue].generation = changes
    }

    mutating func event(_ id: UInt32, at time: UInt64) -> Event {
        var timer = self[id]
        guard timer.queuedAt == time else { return .stale }
        defer { self[id] = timer }
        timer.queuedAt = 0
        guard timer.deadline != 0 else { return .stale }
        guard timer.deadline <= time else {
            timer.queuedAt = timer.deadline
            return .later(timer.deadline)
        }
        timer.deadline = 0
        return .due(generation: timer.generation)
    }

    /// Records that a timer's queued event was postponed.
    mutating func delayEvent(_ id: UInt32, from former: UInt64, to time: UInt64) {
        if self[id].queuedAt == former { self[id].queuedAt = time }
    }

    /// Whether a timer that had come due hasn't been set or cancelled since.
    func isCurrent(_ id: TimerID, generation: UInt32) -> Bool {
        self[id.rawValue].generation == generation
    }
}
