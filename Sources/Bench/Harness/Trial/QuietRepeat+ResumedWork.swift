import ProtocolKit
import Records

// A restarted node may finish a half-done request in several writes. A crash between those may make it do so twice.
extension QuietRepeat {
    private static let mostKindsOfCrash = 3
    /// A user releases a lock in doubt at once, which takes a crash from the recovery. Busy holders don't.
    private static let thinkBesideBusyHolders = UInt64.milliseconds(500)

    /// Whether it is of use only if an earlier series has seen a request change files in several steps.
    ///
    /// A transfer's steps may be spread over nodes and threads, where they don't show as one request's.
    var needsRequestsInParts: Bool { plan.crashSeries?.hasIdleRecoveries == true && plan.family != .commit }

    /// Series of its crashes, with further ones while the nodes finish the requests that those have cut short.
    ///
    /// A coordinator recovers in another way than its participants. Among other nodes, the widest crash stands for all.
    func ofResumedWork(after trial: PlannedTrial) -> [QuietRepeat] {
        // A restart may need the user's command.
        guard !plan.hasCommands else { return [] }
        var crashes = distinctCrashes
        if plan.family != .commit { crashes = crashes.max { $0.count < $1.count }.map { [$0] } ?? [] }
        return crashes.prefix(Self.mostKindsOfCrash).map { faults in
            var crash = self
            crash.isUnderLoad = true
            if plan.hasBusyHolders { crash.plan.arrival = .closed(thinkNanoseconds: Self.thinkBesideBusyHolders) }
            // No user spends money during these recoveries, and half-done transfers should share accounts as usual.
            if plan.family == .commit { crash.plan.workload = trial.workload }
            crash.plan.faults = Self.cued(faults)
            crash.plan.windowNanoseconds += CrashSeries.Focus.resumedWork.longestNanoseconds
            return crash.aimed(at: .resumedWork)
        }
    }

    /// The kills of nodes that die together while all others run, each with their restarts.
    private var distinctCrashes: [[TimedFault]] {
        var crashes: [[TimedFault]] = []
        var latest: [TimedFault] = []
        for fault in plan.faults where fault.form?.isPlainKill == true || fault.form?.isRestart == true {
            latest.append(fault)
            let restarts = latest.count { $0.form?.isRestart == true }
            guard 2 * restarts == latest.count else { continue }
            let kills = latest.prefix { $0.form?.isPlainKill == true }
            let isNew = !crashes.contains { $0.map(\.text) == latest.map(\.text) }
            if isNew, kills.count == restarts, kills.dropFirst().allSatisfy({ $0.cue == .atOnce }) {
                crashes.append(latest)
            }
            latest = []
        }
        return crashes
    }
}
