import Measurement
import ProtocolKit
import Records

/// Whether a write of a ``Blackout`` goes out alone, or overlaps others.
package enum BlackoutRole: Sendable, Codable, Equatable {
    case alone
    case leading
    /// Several that go out together, each from another client.
    case overlapping(count: Int)
    /// One that overlaps the leading write and has its key, and two that share another key.
    case rival

    package var count: Int {
        switch self {
        case .alone, .leading: 1
        case .overlapping(let count): count
        case .rival: 3
        }
    }
}

/// The writes that a ``Blackout`` can ask for.
package struct BlackoutWrites: Sendable, Codable {
    /// The kinds that take turns, as in "a cas".
    package let kinds: [String]
    package var most = 200
    /// The most that can overlap another; 0 if they are those of the only user.
    package var widest = 255
    /// The answers that a wide batch needs to count as tested.
    package var fewestAnswers = 1
    /// Whether ``BlackoutRole/rival`` is possible.
    package var hasRivals = false
    /// Whether requests can be aimed at one that isn't durable yet.
    package var hasWitnesses = false
    /// Whether one may change several keys, and so be half done at several nodes.
    package var spansKeys = false
    /// When the users' latest writes before it were sent and answered.
    package var earlier: [Range<UInt64>] = []
    /// False if they are the users' own, and the load has more than ``mostKeys``.
    package var areRead = true
    package static let mostKeys = 1_000_000

    package init(kinds: [String]) { self.kinds = kinds }
}

/// The load while all nodes are about to lose power.
///
/// Any sync makes up for an earlier write that lacked one. So the users wait, and writes go out one at a time. These
/// are ``Stakes`` if those resemble the load, and otherwise the users' own.
struct Blackout {
    /// The users that wait.
    var held: [(attempt: LoadMachine.Attempt, writes: Bool)] = []
    private(set) var role = BlackoutRole.alone
    var progress: BlackoutProgress?
    /// The position of the latest write's kind in ``BlackoutWrites/kinds``; nil if other requests go out in its place.
    var kind: Int? = 0
    /// Counts the steps, since a write that was given up may still end.
    private(set) var serial = 0
    /// How many users are still to begin one of those writes.
    var wantedUsers = 0
    /// By user, whether the operation that is under way writes.
    var running: [Int: Bool] = [:]
    /// By user, a read that would reveal the write that is under way. It outlasts the step.
    var witnesses: [Int: Any] = [:]
    /// The same for staked writes.
    var stakedWitnesses: [Any] = []
    /// Nil unless each write follows the last one's answer at once.
    var row: WriteRow?

    var allWitnesses: [Any] { stakedWitnesses + witnesses.sorted { $0.key < $1.key }.map(\.value) }

    mutating func begin(_ role: BlackoutRole) {
        self.role = role
        serial += 1
        progress = BlackoutProgress(open: role.count)
        wantedUsers = 0
        running = [:]
    }
}

extension LoadSession {
    var blackoutStakes: (any Stakes)? { stakes?.servesBlackouts == true ? stakes : nil }

    /// Nil if this generator makes no writes in a blackout.
    var blackoutWrites: BlackoutWrites? {
        guard blackout != nil, share.generator == 0, var writes = possibleWrites else { return nil }
        writes.earlier = leadUp?.writes ?? []
        writes.widest = min(writes.widest, max(2, plan.clients * plan.inFlight - 1))
        // Few users may have a write, and those may conflict.
        writes.fewestAnswers = min((writes.widest + 2) / 3, blackoutStakes == nil ? 2 : 11)
        return writes
    }

    private var possibleWrites: BlackoutWrites? {
        if let blackoutStakes { return blackoutStakes.blackoutWrites }
        // A user's hold of a lock is too short to show its loss.
        guard !load.recorder.kinds.contains(where: \.isFollowUp) else { return nil }
        var writes = BlackoutWrites(kinds: ["a write"])
        if plan.clients * plan.inFlight == 1 { writes.widest = 0 }
        writes.spansKeys = true
        writes.hasWitnesses = service.hasWitnesses && writes.widest > 0
        writes.areRead = service.readsWritesOfBlackout
        return writes
    }

    /// The users whose operations are still under way, although they are to wait.
    var drainingUsers: Int {
        guard let blackout else { return 0 }
        return max(0, load.users.count(where: \.isBusy) - blackout.held.count)
    }

    package func beginBlackout() {
        loop.perform { [self] in if plan.holdsUsers { blackout = blackout ?? Blackout() } }
    }

    package func writeInBlackout(_ role: BlackoutRole) {
        loop.perform { [self] in
            blackout?.row = nil
            beginWrite(role)
        }
    }

    func beginWrite(_ role: BlackoutRole) {
        guard let stakes = blackoutStakes else { return letUsersWrite(role) }
        blackout?.begin(role)
        guard let serial = blackout?.serial else { return }
        let sent = MonotonicClock.now()
        let kind = stakes.placeMore(role) { [unowned self] outcome in
            guard blackout?.serial == serial else { return }
            if case .written = outcome { noteWriteInRow(ofKind: blackout?.kind ?? 0, sent: sent) }
            note(outcome)
        }
        blackout?.kind = kind
    }

    private func note(_ outcome: BlackoutOutcome) {
        blackout?.progress?.note(outcome)
        continueRow()
    }

    func letUsersWrite(_ role: BlackoutRole) {
        guard case .overlapping(let most) = role, let held = blackout?.held else {
            blackout?.begin(role)
            blackout?.wantedUsers = 1
            return sendNextUser()
        }
        // A read may wait for the sync that the writes are to overlap.
        let writers = held.indices.filter { held[$0].writes }.prefix(most)
        blackout?.begin(.overlapping(count: writers.count))
        blackout?.wantedUsers = writers.count
        for place in writers.reversed() { sendHeldUser(at: place) }
    }

    package func touchWritesInDoubt() {
        loop.perform { [self] in service.touchWritesInDoubt() }
    }

    package func endBlackout() {
        loop.perform { [self] in
            service.forgetWritesInDoubt()
            for (attempt, _) in blackout.take()?.held ?? [] { calls.send(attempt, MonotonicClock.now(), self) }
        }
    }

    /// Whether a user has to keep its operation for now.
    func holdsInBlackout(_ user: Int, kind: Int, operation: Any) -> Bool {
        // A lock would expire while its holder waits.
        if load.recorder.kinds[kind].isFollowUp { return false }
        let writes = (operation as? any MixedOperation)?.writes ?? !load.readingKinds.contains(kind)
        guard blackout?.wantedUsers != 0 else {
            blackout?.held.append((LoadMachine.Attempt(user: user, origin: .retry), writes))
            return true
        }
        blackout?.wantedUsers -= 1
        blackout?.running[user] = writes
        blackout?.witnesses[user] = (operation as? any WitnessedOperation)?.witness
        return false
    }

    func noteEndInBlackout(of user: Int, _ ending: Ending) {
        blackout?.witnesses[user] = nil
        guard let writes = blackout?.running.removeValue(forKey: user) else { return }
        if writes, case .answered = ending {
            note(.written(marker: nil))
        } else if case .overlapping? = blackout?.role {
            // The next user would come too late for the overlap.
            note(.prepared)
        } else {
            blackout?.wantedUsers = 1
            blackout?.progress?.replacements += 1
            // The user's own bookkeeping comes first.
            loop.alarms.set(at: MonotonicClock.now()) { [unowned self] _ in sendNextUser() }
        }
    }

    private func sendNextUser() {
        guard let state = blackout, state.wantedUsers > 0, !state.held.isEmpty else { return }
        sendHeldUser(at: 0)
    }

    private func sendHeldUser(at place: Int) {
        guard let attempt = blackout?.held.remove(at: place).attempt else { return }
        calls.send(attempt, MonotonicClock.now(), self)
    }
}
