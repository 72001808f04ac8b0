import ProtocolKit
import Records

/// A trial's faults once more, on fresh nodes. Unless it ``isUnderLoad``, the load holds no lock meanwhile.
///
/// A server may rebuild its fencing counter from the locks that are held. In the window, the load or a staked lock
/// holds the highest token, and hides that. Fresh nodes let even a kill without a restart be repeated.
/// A drill has only the user's servers, so it is repeated only if the user allows that.
struct QuietRepeat {
    /// When the users wait.
    enum Span {
        /// At each fault. Locks are granted between the faults, as by a new leader.
        case eachFault
        /// Also from a kill, a restart or a command until the next fault, since a grant may repair a counter.
        case throughout
    }

    /// The time in which the locks get their tokens.
    private static let leadNanoseconds = UInt64.milliseconds(500)
    private static let leastLocks = 16
    private static let longestThinkNanoseconds = UInt64.seconds(20)

    var plan: PlannedTrial
    let span: Span
    /// How long no lock is held before the first fault. A server may clear the records of released locks away by then.
    var idleNanoseconds: UInt64 = 0
    /// The operations of the trial's window, if a ``QuietCrowd`` comes before that time; otherwise 0.
    var crowd = 0
    /// Whether the users never wait.
    var isUnderLoad = false
    /// Whether it is the trial itself, with a longer timeout.
    var isPatient = false

    init(of trial: PlannedTrial, _ span: Span) {
        // One restart may drop what the next one needs.
        let faults = Self.withoutRepetitions(trial.faults, beyond: span == .throughout ? 2 : 1)
        plan = Self.withLightLoad(trial, faults: Self.cued(faults))
        self.span = span
    }

    /// None unless a user's system is about to pass faults.
    ///
    /// - Parameter isSearch: see ``TrialEnvironment/isSearch``. Only every fourth round then has one of each kind.
    static func all(after seen: Observations, isSearch: Bool, isBank: Bool = false) -> [QuietRepeat] {
        let trial = seen.measured.plan
        guard trial.isFromFile, !trial.lacksQuietDrill, trial.faults.contains(where: \.threatensState) else {
            return []
        }
        var repeats = ofCounter(after: seen, isSearch: isSearch) + ofLeases(after: seen, isSearch: isSearch)
        let operations = seen.draft.allOperations.completed
        var takeovers: [QuietRepeat] = []
        if !isSearch {
            let loaded = ofTransfers(after: seen, isBank: isBank) + ofStore(after: seen, operations: operations)
            takeovers = ofTakeovers(after: seen, like: loaded.first)
            repeats += loaded
            repeats += repeats.first { $0.plan.crashSeries != nil }?.ofResumedWork(after: trial) ?? []
            repeats += takeovers
            repeats += ofPatience(in: trial, hasErrors: seen.draft.allOperations.errorCount > 0)
        }
        guard !repeats.isEmpty else { return [] }
        let record = Assessment.record(of: seen)
        for place in repeats.indices {
            repeats[place].plan.crashSeries?.operationsOfWindow = operations
            repeats[place].plan.crashSeries?.areTakeoversTested = !takeovers.isEmpty
            repeats[place].plan.crashSeries?.haveAllNodesDied = haveAllNodesDied(in: seen)
        }
        return record.verdict.isCorrect ? repeats : []
    }

    private static func haveAllNodesDied(in seen: Observations) -> Bool {
        var down: Set<NodeID> = []
        for fault in seen.faults.compactMap(\.form) {
            if let node = fault.killedNode { down.insert(node) }
            if fault.isRestart {
                if down.count == seen.measured.plan.nodes { return true }
                down.subtract(fault.nodes)
            }
        }
        return false
    }

    private static func ofCounter(after seen: Observations, isSearch: Bool) -> [QuietRepeat] {
        let trial = seen.measured.plan
        guard seen.history?.fencing != nil, !isSearch || trial.seed % 4 == 0 else { return [] }
        // One of the further losses of power comes with no lock held.
        let needed = all(of: trial, isProbed: seen.commandOutage != nil).filter {
            $0.span == .throughout || seen.furtherLosses.isEmpty
        }
        var idle = QuietRepeat(of: trial, .eachFault)
        idle.idleNanoseconds = .seconds(3)
        idle.crowd = Int(clamping: seen.draft.allOperations.completed)
        guard isSearch else { return needed + (trial.isDrill ? [] : [idle]) }
        return trial.seed % 8 == 0 ? needed.suffix(1) : Array(needed.prefix(1))
    }

    /// One for each span that makes a difference.
    ///
    /// - Parameter isProbed: whether the first asks for a lock to see its commands' outage. A command may strike just
    ///   while that lock is held, so a second one never asks.
    static func all(of trial: PlannedTrial, isProbed: Bool = false) -> [QuietRepeat] {
        let long = QuietRepeat(of: trial, .throughout)
        return [QuietRepeat(of: trial, .eachFault)] + (isProbed || long.withholdsGrants ? [long] : [])
    }

    /// - Parameter repeats: all of the trial's.
    func notice(among repeats: [QuietRepeat]) -> String {
        let faults = plan.isDrill ? "your commands" : plan.hasCommands ? "the faults and your commands" : "the faults"
        if isPatient {
            return "note: a node may go on alone after the timeout, so \(faults) are repeated with a longer one"
        }
        if isUnderLoad {
            let longest = repeats.filter(\.isUnderLoad).compactMap { $0.plan.crashSeries?.focus.longestNanoseconds }
            let minutes = (longest.reduce(0, +) + .seconds(59)) / .seconds(60)
            return "note: one fault rarely meets a half-done write, so fresh nodes get more"
                + (minutes > 0 ? " (up to \(minutes) min, plus checks)" : "")
        }
        guard !plan.hasBusyHolders else {
            return "note: a request that is cut short may leave a lock without its lease, so \(faults) are repeated"
        }
        return "note: held locks can hide a lost fencing counter, so \(faults) are repeated without any"
    }

    /// Whether the users go on waiting from this fault until the next.
    func keepsUsers(after place: Int) -> Bool {
        // A request that waits for a dead cluster would get the first token after the restart.
        guard span == .throughout || !runsNode(after: place) else { return false }
        guard let next = plan.faults.dropFirst(place + 1).first else { return false }
        guard next.cue?.event != .served, !next.awaitsHolder else { return false }
        // A cut that no request meets counts as missed.
        let latestOfLinks = plan.faults[...place].compactMap(\.form).last { $0.isCut || $0 == .heal }
        guard latestOfLinks?.isCut != true else { return false }
        let fault = plan.faults[place]
        return fault.killsNode || fault.restartsNode || fault.command != nil
    }

    /// Whether the users wait between two faults while a node runs.
    private var withholdsGrants: Bool {
        plan.faults.indices.contains { place in
            keepsUsers(after: place) && runsNode(after: place) && plan.faults[place + 1].cue != .atOnce
        }
    }

    private func runsNode(after place: Int) -> Bool {
        let struck = plan.faults[...place]
        return struck.count(where: \.killsNode) - struck.count(where: \.restartsNode) < plan.nodes
    }

    private static func withLightLoad(_ trial: PlannedTrial, faults: [TimedFault]) -> PlannedTrial {
        var plan = trial
        plan.isQuietRepeat = true
        plan.faults = faults
        // It ends when service is back. A wait for service gets at least a tenth of it.
        // A trial that follows events has had only such a share of its own window too.
        let windows: UInt64 = trial.followsEvents ? 1 : 10
        plan.windowNanoseconds = FaultCue.usualWindowNanoseconds + windows * trial.windowNanoseconds
        plan.warmUpNanoseconds = 0
        plan.arrival = .closed(thinkNanoseconds: thinkNanoseconds(after: trial))
        plan.shape = .steady
        plan.thinkLaw = nil
        plan.population = nil
        plan.search = nil
        plan.requests = nil
        plan.inFlight = 1
        plan.threads = nil
        plan.ranks = nil
        plan.workload.keys = .uniform
        plan.workload.keyCount = max(leastLocks, 2 * trial.clients)
        plan.workload.holdNanoseconds = 0
        return plan
    }

    /// Running servers get no more load than the user has asked for.
    private static func thinkNanoseconds(after trial: PlannedTrial) -> UInt64 {
        let least = UInt64.milliseconds(5)
        guard trial.isDrill else { return least }
        if case .closed(let think) = trial.arrival { return max(least, think + trial.workload.holdNanoseconds) }
        let think = Double(trial.clients) * 1e9 / (trial.offeredPerSecond ?? 1)
        return max(least, UInt64(min(think, Double(longestThinkNanoseconds))))
    }

    /// Leaves out the last faults, if they only repeat earlier ones that have come that often and have all ended.
    static func withoutRepetitions(_ faults: [TimedFault], beyond most: Int = 1) -> [TimedFault] {
        var wanted = Dictionary(grouping: faults, by: \.text).mapValues { min(most, $0.count) }
        var inForce = 0
        for (place, fault) in faults.enumerated() {
            wanted[fault.text]? -= 1
            inForce += fault.form?.isEnding == true ? -1 : 1
            if inForce == 0, wanted.values.allSatisfy({ $0 <= 0 }) { return Array(faults[...place]) }
        }
        return faults
    }

    /// Times each fault from the one before. The first that can cost a lock waits for service.
    static func cued(_ faults: [TimedFault]) -> [TimedFault] {
        let first = faults.firstIndex(where: \.threatensState)
        var time: UInt64 = 0
        return faults.indices.map { place in
            var fault = faults[place]
            let earlier = place == 0 ? fault.afterNanoseconds : faults[place - 1].afterNanoseconds
            let gap = fault.afterNanoseconds - min(fault.afterNanoseconds, earlier)
            var cue = fault.cue ?? FaultCue(plus: gap)
            if place == first { cue = FaultCue(.served, plus: max(gap, leadNanoseconds), leader: cue.leaderLetter) }
            time += cue.leastNanoseconds
            fault.cue = cue
            fault.afterNanoseconds = time
            fault.origin = nil
            // A loss of power would stake locks of its own.
            return fault.withoutLossOfPower
        }
    }
}

extension TimedFault {
    /// A kill instead of a loss of power; any other fault as it is.
    var withoutLossOfPower: TimedFault {
        var fault = self
        if cutsPower { fault.text = text.replacing("power-off", with: "kill").replacing(" torn", with: "") }
        return fault
    }

    fileprivate var killsNode: Bool { form?.killedNode != nil }
    fileprivate var restartsNode: Bool { form?.isRestart == true }
}
