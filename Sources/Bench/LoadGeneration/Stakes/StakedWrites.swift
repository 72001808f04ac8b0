import Measurement
import ProtocolKit
import Records

/// Writes a key before the load, and another just before each fault. The final reads show whether they were kept.
///
/// An eventually consistent store also gets a write through each node during a fault. Some replica misses it, and has
/// to catch up. The load would hide a replica that doesn't, by overwriting its own keys.
final class StakedWrites<Operation>: Stakes {
    typealias Stake = (write: Operation, read: Operation, removal: Operation, shellCommand: String)
    /// Sends an operation with the client that a script's operation at this place has.
    typealias Send = (Operation, _ place: Int, _ then: @escaping (_ isAnswered: Bool) -> Void) -> Void

    /// The writes during each fault, and the alarms at which they are sent.
    struct Probes {
        var count: Int
        var setAlarm: (_ due: UInt64, @escaping (_ now: UInt64) -> Void) -> Void
    }

    private static var most: Int { 256 }
    /// The further writes of one ``Blackout``, and of all. The sources have values for 1,000 writes.
    private static var mostOfBlackouts: (each: Int, all: Int) { (200, 700) }
    private static var mostFailures: Int { 16 }
    /// The time in which a fault takes effect.
    private static var strikeNanoseconds: UInt64 { .milliseconds(50) }

    /// The writes so far. The prologue makes the first.
    private(set) var placed: [Stake]
    /// Gives a write of each kind. The first is that of a new key.
    private let series: (_ number: Int) -> [Stake]
    /// The rest of the series that is being placed.
    private var rest: ArraySlice<Stake> = []
    private var placedInBlackouts = 0
    /// The failed writes of the present blackout.
    private var failures = 0
    /// The number of its latest write, unless that has been answered.
    private var unanswered: Int?
    private let send: Send
    private let waitNanoseconds: UInt64
    /// The time until which the next fault waits for the latest write; 0 once that has ended.
    private var deadline: UInt64 = 0
    private var latest: UInt64 = 0
    private let probes: Probes?
    /// Whether the next strike is that of a fault which may make servers lose state.
    private var isThreatened = false
    private var isSettled = false

    /// Nil if the load has no such writes.
    init?(of source: any WriteStakingSource.Type, _ plan: PlannedTrial, probes: Probes?, send: @escaping Send) {
        series = { source.stakedWrites($0, options: plan.workload).compactMap { $0 as? Stake } }
        guard let first = series(0).first else { return nil }
        placed = [first]
        self.probes = probes
        self.send = send
        waitNanoseconds = .milliseconds(20) + 4 * plan.paceOfSurroundings.nanoseconds
    }

    private var hasRoom: Bool { placed.count - placedInBlackouts < Self.most }

    private func stake(_ number: Int) -> Stake? { series(number).first }

    func place(before fault: Int, at now: UInt64) {
        isThreatened = true
        // A later write of the series would hide the loss of an earlier one.
        rest = []
        failures = 0
        unanswered = nil
        // Faults that strike together share a write.
        guard now > latest + 5 * waitNanoseconds, hasRoom, let next = stake(placed.count) else {
            return
        }
        placed.append(next)
        latest = now
        // After the first fault the servers may be down, and waiting would prolong that.
        deadline = now + waitNanoseconds + (placed.count == 2 ? .milliseconds(230) : 0)
        send(next.write, placed.count - 1) { [self] _ in if latest == now { deadline = 0 } }
    }

    /// Each kind of write gets two turns. The first two blackouts may have more, which leaves enough for later ones.
    var blackoutWrites: ClosedRange<Int>? {
        let (each, all) = Self.mostOfBlackouts
        let fewest = 2 * series(placed.count).count
        guard fewest > 0, placedInBlackouts + fewest <= all else { return nil }
        return fewest...(placedInBlackouts <= each ? each : fewest)
    }

    func placeOneMore(then done: @escaping (BlackoutStep) -> Void) {
        if unanswered != nil {
            // The later writes of its series might change nothing.
            rest = []
            failures += 1
        }
        if rest.isEmpty { rest = series(placed.count)[...] }
        guard !isSettled, failures < Self.mostFailures, placedInBlackouts < Self.mostOfBlackouts.all,
            let next = rest.popFirst()
        else { return done(.impossible) }
        placed.append(next)
        placedInBlackouts += 1
        let number = placed.count
        unanswered = number
        // A client that gets answers makes the next write too.
        send(next.write, failures) { [self] isAnswered in
            if isAnswered, unanswered == number { unanswered = nil }
            done(isAnswered ? .written : .prepared)
        }
    }

    func isPlacing(at now: UInt64) -> Bool { now < deadline }

    func noteStrike(at now: UInt64) {
        guard let probes, isThreatened else { return }
        isThreatened = false
        probes.setAlarm(now + Self.strikeNanoseconds) { [self] _ in write(count: probes.count) }
    }

    /// Neighbouring clients send these writes, and use neighbouring nodes.
    private func write(count: Int) {
        for _ in 0..<count {
            guard !isSettled, hasRoom, let next = stake(placed.count) else { return }
            placed.append(next)
            send(next.write, placed.count - 1) { _ in }
        }
    }

    func settle(at now: UInt64, then done: @escaping () -> Void) {
        isSettled = true
        done()
    }

    var heldAcross: Set<Int>? { nil }
}
