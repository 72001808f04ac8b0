import ProtocolKit
import Records
import Workload

/// Decides when the users of one generator start operations, and records how those end. It reads no clock and sends
/// nothing: ``LoadSession`` runs it on sockets, and ``VirtualLoad`` in the simulator.
///
/// A user does one operation at a time. A closed loop starts the next when the last has ended. An open loop starts
/// operations at times fixed beforehand and measures latency from these, so the wait for a free user counts.
package struct LoadMachine {
    /// An attempt that the runtime is to send.
    struct Attempt: Equatable {
        enum Origin: Equatable {
            /// The next operation of the user's source.
            case drawn
            /// The operation that must follow the user's last, as a release follows a grant.
            case followUp
            /// The user's last operation, once more.
            case retry
            /// The read that another user waits for.
            case hedge(of: Int)
        }

        var user: Int
        var origin: Origin
    }

    /// Something that has become due.
    enum Step: Equatable {
        case send(Attempt)
        case entered(LoadPhase)
    }

    struct User {
        /// Its client among this generator's.
        let client: Int
        /// Whether it has an operation that hasn't ended.
        var isBusy = false
        /// Whether an attempt of that operation is in flight.
        var isWaiting = false
        /// Whether the other attempt of a hedged read stands for the operation.
        var isSpent = false
        /// Whether that operation is no demand for now, because its client has been killed.
        var isWithdrawn = false
        var intended: UInt64 = 0
        var sent: UInt64 = 0
        var kind = 0
        /// Counts its operations, so that a late hedge can be told from a due one.
        var operations = 0
    }

    /// Something that a user does at a later time.
    struct Delayed: Comparable {
        enum Action: Equatable {
            case draw, followUp, retry
            case hedge(operation: Int)
        }

        var due: UInt64
        var user: Int
        var action: Action

        static func < (left: Self, right: Self) -> Bool { (left.due, left.user) < (right.due, right.user) }
    }

    let plan: PlannedTrial
    let share: LoadShare
    let trace: ArrivalTrace?
    /// The kinds of operation that only read.
    let readingKinds: [Int]
    /// The pause of each client's users in a closed loop.
    let think: [ThinkTime]
    /// Whether users start their next operation as soon as the last has ended.
    let isWithoutPause: Bool
    /// The least time from an attempt that ends at once until the user's next operation, in nanoseconds.
    let shortestAttempt: UInt64
    let mostIssued: Int

    package var recorder: LoadRecorder
    package internal(set) var phase = LoadPhase.prologue
    var users: ContiguousArray<User>
    /// The users that are busy, or wait for the time of their next operation.
    var activeUsers = 0
    var delayed = Heap<Delayed>()
    var open: OpenLoop
    /// Nil if users give up an operation that isn't served.
    var retries: Retries?
    var longHolds = LongHolds()
    var thinking: SeededGenerator
    /// The operations that count towards the plan's `requests`: those due in a window, without their follow-ups.
    var issued = 0
    /// The planned length of the current turn's window.
    var turnNanoseconds: UInt64 = 0
    /// How long after a window its operations are waited for.
    var drainNanoseconds: UInt64
    var drainDeadline = UInt64.max
    /// Whether an operation that writes has ended without failing, or its outcome isn't known.
    var mayHaveWritten = false

    init(_ seat: LoadSeat, kinds: [String], followUpKinds: [String], shortestAttempt: UInt64 = 0) {
        let (plan, clients) = (seat.plan, seat.share.clients)
        let userCount = clients.count * plan.inFlight
        (self.plan, share, trace, self.shortestAttempt) = (plan, seat.share, seat.trace, shortestAttempt)
        readingKinds = plan.readingKinds(among: kinds)
        think = clients.map(plan.think(ofClient:))
        isWithoutPause = plan.isClosedLoop && think.allSatisfy(\.isNone)
        mostIssued = plan.requests.map(seat.share.part) ?? .max
        recorder = LoadRecorder(clients: clients.count, kinds: kinds, followUpKinds: followUpKinds)
        recorder.follow(seat.earlier)
        if plan.isClosedLoop { recorder.missing.users = userCount }
        if !plan.faults.isEmpty { recorder.availability = AvailabilityLedger(plan, kinds: kinds, share: seat.share) }
        users = ContiguousArray((0..<userCount).map { User(client: $0 % clients.count) })
        open = OpenLoop(users: userCount)
        retries = plan.retry.map { Retries($0, users: userCount, seed: plan.seed &+ UInt64(seat.share.generator)) }
        thinking = SeededGenerator(seed: plan.seed).split(0x7468_696E_6B + UInt64(seat.share.generator))
        drainNanoseconds = plan.drainNanoseconds
    }

    /// Whether the load is at rest, and nothing is under way.
    var isIdle: Bool { phase == .rest && activeUsers == 0 }

    /// Whether new operations may start. The phase lags behind the window's end until the next step.
    @inline(__always)
    func isOffering(at now: UInt64) -> Bool { (phase == .window || phase == .warmUp) && now < recorder.windowEnd }
}

/// The questions that a ``LoadMachine`` has for its runtime.
protocol LoadRuntime {
    /// Whether a client of the generator is neither paused nor killed.
    func isRunning(client: Int) -> Bool
    /// Draws the kind of an operation that is never sent, so that it counts under its kind.
    func drawKind() -> Int
}

extension PlannedTrial {
    /// The time for operations to end after a window. Clients check their deadlines about twenty times in a timeout.
    var drainNanoseconds: UInt64 { timeoutNanoseconds + timeoutNanoseconds / 16 }
}
