/// One acquisition of a lock, as the client saw it, in 40 bytes.
///
/// The hold lasts from the arrival of the grant at the client until the client *sends* the release. Requests that were
/// never granted aren't recorded.
public struct LockHold: Sendable, Hashable {
    /// How a hold ended.
    public enum Ending: UInt8, Sendable, Hashable, CaseIterable, Codable {
        /// The holder released the lock.
        case released
        /// The holder learnt, at the time given, that it had lost the lock (lease or session expired).
        case lost
        /// The holder never released the lock: it crashed, or held the lock to the end of the history.
        case open
    }

    /// The timestamp of an event that never happened.
    public static let never: UInt64 = .max
    /// The largest arrival number.
    public static let largestArrival: UInt32 = 1 << 29 - 1

    /// When the request was sent, in nanoseconds.
    public var requestedNanoseconds: UInt64
    /// When the grant was received, in nanoseconds.
    public var grantedNanoseconds: UInt64
    /// When the release was sent or the loss was learnt, in nanoseconds; ``never`` for an open hold.
    public var releasedNanoseconds: UInt64
    /// The fencing token that came with the grant, 0 for none.
    public var fencingToken: UInt64
    private var arrivalAndFlags: UInt32
    /// The lock.
    public var lock: UInt16
    /// The holder.
    public var client: UInt16

    /// A hold of `lock` by `client`.
    ///
    /// - Parameters:
    ///   - fencingToken: the token granted with it, 0 for none.
    ///   - arrival: the position at which the request reached the lock's queue, counted from 1 per lock; 0: not known.
    ///     At most ``largestArrival``.
    ///   - isShared: whether this is a shared hold, which may overlap with other shared holds.
    public init(
        lock: UInt16, client: UInt16, requestedNanoseconds: UInt64, grantedNanoseconds: UInt64,
        releasedNanoseconds: UInt64, ending: Ending, fencingToken: UInt64 = 0, arrival: UInt32 = 0,
        isShared: Bool = false
    ) {
        precondition(arrival <= Self.largestArrival, "an arrival number has 29 bits")
        self.requestedNanoseconds = requestedNanoseconds
        self.grantedNanoseconds = grantedNanoseconds
        self.releasedNanoseconds = ending == .open ? Self.never : releasedNanoseconds
        self.fencingToken = fencingToken
        self.lock = lock
        self.client = client
        arrivalAndFlags = arrival << 3 | (isShared ? 4 : 0) | UInt32(ending.rawValue)
    }

    /// The position at which the request reached the lock's queue, from 1; 0 when it is not known.
    public var arrival: UInt32 { arrivalAndFlags >> 3 }

    /// Whether this is a shared hold, which may overlap with other shared holds.
    public var isShared: Bool { arrivalAndFlags & 4 != 0 }

    /// How the hold ended.
    public var ending: Ending { Ending(rawValue: UInt8(arrivalAndFlags & 3)) ?? .open }

    /// The hold as an event of a counter-example.
    var event: Counterexample.Event {
        var label = "holds lock \(lock)"
        if fencingToken != 0 { label += " token \(fencingToken)" }
        if arrival != 0 { label += " arrival \(arrival)" }
        if ending == .lost { label += " (lost)" }
        return Counterexample.Event(
            actor: "client \(client)", label: label, startNanoseconds: grantedNanoseconds,
            endNanoseconds: ending == .open ? nil : releasedNanoseconds)
    }
}
