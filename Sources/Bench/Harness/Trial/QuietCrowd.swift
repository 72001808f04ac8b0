import LoadGeneration
import LoopbackRuntime
import Measurement
import ProtocolKit

/// Gathers and disperses a ``LockCrowd`` until the servers have written a snapshot after their last grant.
struct QuietCrowd {
    enum End {
        /// A snapshot has come in time, or releases have been shown to cause none.
        case tested
        case outOfTime
        case stillHeld
    }

    private static let longestGathering = UInt64.seconds(3)
    private static let longestWait = UInt64.seconds(30)
    /// If releases counted towards a snapshot, they would get half of them.
    private static let snapshotsAmongGrants = 8
    /// No further round begins after this time.
    private static let longestNanoseconds = UInt64.seconds(30)

    let quiet: QuietRepeat
    let load: TrialLoad
    /// Those with the nodes' data.
    let folders: [String]
    let interruption: Interruption

    /// - Parameter grant: asks for the last token.
    func run(around grant: () -> Void) -> End {
        let patience = interruption.patience(nanoseconds: Self.longestNanoseconds)
        // The first locks must still be held when their turn to be released comes.
        let gathering = min(Self.longestGathering, quiet.plan.workload.leaseNanoseconds / 3)
        var snapshots = 0
        var operations = 0
        repeat {
            let first = FolderShape(of: folders)
            guard carryOut(.gatherLocks(count: quiet.crowd, nanoseconds: gathering)) else { return .stillHeld }
            grant()
            let atGrant = FolderShape(of: folders)
            guard carryOut(.disperseLocks) else { return .stillHeld }
            let last = FolderShape(of: folders)
            let earlier = operations
            operations = load.status().operationsOfCrowd
            guard operations > earlier else { break }
            if last.differs(from: atGrant) || last.isUntouched(since: atGrant) { return .tested }
            if atGrant.differs(from: first) { snapshots += 1 }
            if snapshots == Self.snapshotsAmongGrants || (snapshots == 0 && operations >= quiet.crowd) {
                return .tested
            }
        } while !patience.isOver
        return .outOfTime
    }

    private func carryOut(_ order: LoadOrder) -> Bool {
        load.ask(order, parts: 1)
        let patience = interruption.patience(nanoseconds: Self.longestWait + quiet.plan.timeoutNanoseconds)
        while load.status().isCrowdBusy, !patience.isOver { Pause.milliseconds(5) }
        return !load.status().isCrowdBusy
    }
}
