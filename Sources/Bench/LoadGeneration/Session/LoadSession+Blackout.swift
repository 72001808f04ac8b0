import Measurement
import ProtocolKit
import Records

/// The state of the latest write that a ``Blackout`` has asked for.
package enum BlackoutStep: Sendable, Codable {
    case underWay
    case written
    /// Other requests have ended in its place, or it has failed. The next one may follow.
    case prepared
    case impossible
}

/// Whether a write of a ``Blackout`` goes out alone, or is one of a few that overlap. Those are of the first kind.
package enum BlackoutRole: Sendable, Codable {
    case alone
    case leading
    case overlapping
}

/// The writes that a ``Blackout`` can ask for.
package struct BlackoutWrites: Sendable, Codable {
    /// The kinds that take turns, as in "a cas".
    package let kinds: [String]
    package var most = 200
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
/// are ``Stakes`` if the service has any, and otherwise the users' own.
struct Blackout {
    /// The users that wait.
    var held: [(attempt: LoadMachine.Attempt, writes: Bool)] = []
    var role = BlackoutRole.alone
    var step: BlackoutStep?
    /// The position of the latest write's kind in ``BlackoutWrites/kinds``.
    var kind = 0
    /// Counts the writes, since one that was given up may still end.
    var serial = 0
    /// Whether the users are to make that write, and the one whose operation is under way.
    var wantsUser = false
    var single: (user: Int, writes: Bool)?
}

extension LoadSession {
    /// Nil if this generator makes no writes in a blackout.
    var blackoutWrites: BlackoutWrites? {
        guard blackout != nil, share.generator == 0 else { return nil }
        var writes = possibleWrites
        writes?.earlier = leadUp?.writes ?? []
        return writes
    }

    private var possibleWrites: BlackoutWrites? {
        if let stakes { return stakes.blackoutWrites }
        // A user's hold of a lock is too short to show its loss.
        guard !load.recorder.kinds.contains(where: \.isFollowUp) else { return nil }
        var writes = BlackoutWrites(kinds: ["a write"])
        writes.areRead = service.readsWritesOfBlackout
        return writes
    }

    /// The users whose operations are still under way, although they are to wait.
    var drainingUsers: Int {
        guard let blackout else { return 0 }
        return max(0, load.users.count(where: \.isBusy) - blackout.held.count)
    }

    package func beginBlackout() {
        loop.perform { [self] in blackout = blackout ?? Blackout() }
    }

    package func writeInBlackout(_ role: BlackoutRole) {
        loop.perform { [self] in
            guard let serial = blackout.map({ $0.serial + 1 }) else { return }
            blackout?.serial = serial
            blackout?.step = .underWay
            if let stakes {
                let kind = stakes.placeOneMore(role) { [unowned self] step in
                    if blackout?.serial == serial { blackout?.step = step }
                }
                blackout?.kind = kind
                return
            }
            blackout?.role = role
            blackout?.single = nil
            blackout?.wantsUser = true
            sendNextUser()
        }
    }

    package func endBlackout() {
        loop.perform { [self] in
            for (attempt, _) in blackout.take()?.held ?? [] { calls.send(attempt, MonotonicClock.now(), self) }
        }
    }

    /// Whether a user has to keep its operation for now.
    func holdsInBlackout(_ user: Int, kind: Int, operation: Any) -> Bool {
        // A lock would expire while its holder waits.
        if load.recorder.kinds[kind].isFollowUp { return false }
        let writes = (operation as? any MixedOperation)?.writes ?? !load.readingKinds.contains(kind)
        guard blackout?.wantsUser == true, blackout?.single == nil else {
            blackout?.held.append((LoadMachine.Attempt(user: user, origin: .retry), writes))
            return true
        }
        blackout?.single = (user, writes)
        return false
    }

    func noteEndInBlackout(of user: Int, _ ending: Ending) {
        guard let single = blackout?.single, single.user == user else { return }
        blackout?.single = nil
        guard single.writes, case .answered = ending else {
            guard blackout?.role != .overlapping else {
                // The next user would come too late for the overlap.
                blackout?.wantsUser = false
                blackout?.step = .prepared
                return
            }
            // The user's own bookkeeping comes first.
            return loop.alarms.set(at: MonotonicClock.now()) { [unowned self] _ in sendNextUser() }
        }
        blackout?.wantsUser = false
        blackout?.step = .written
    }

    private func sendNextUser() {
        guard let state = blackout, state.wantsUser, state.single == nil, !state.held.isEmpty else { return }
        // A read may wait for the sync that the write is to overlap.
        let place = state.role == .overlapping ? state.held.firstIndex { $0.writes } ?? 0 : 0
        blackout?.held.remove(at: place)
        calls.send(state.held[place].attempt, MonotonicClock.now(), self)
    }
}
