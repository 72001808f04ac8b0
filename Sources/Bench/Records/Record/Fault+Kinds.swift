import ProtocolKit

extension Fault {
    /// The node that it kills, at once or at a crash point.
    package var killedNode: NodeID? {
        switch self {
        case .kill(let node), .killAt(let node, _), .wipe(let node): node
        default: nil
        }
    }

    /// Whether it restarts a node.
    package var isRestart: Bool { if case .restart = self { true } else { false } }

    /// Whether it kills a node at once, and leaves its files as they are.
    package var isPlainKill: Bool { if case .kill = self { true } else { false } }

    package var isPartition: Bool { if case .partition = self { true } else { false } }

    /// Whether it cuts or delays links between nodes.
    package var isCut: Bool {
        switch self {
        case .partition, .oneWay, .delay: true
        default: false
        }
    }

    /// Whether it only ends an earlier fault.
    package var isEnding: Bool {
        switch self {
        case .restart, .resume, .heal, .client(_, .restart), .client(_, .resume): true
        default: false
        }
    }
}

extension TimedFault {
    /// Whether the fault may make servers lose a write or a lock.
    package var threatensState: Bool {
        switch form {
        case .kill, .killAt, .wipe, .pause, .partition, .oneWay, .syncError, .diskFull: true
        case .restart, .resume, .heal, .diskFree, .order: false
        case .delay, .clog, .loss, .duplicate, .reorder, .slowDisk, .clockSkew, .clockJump, .disconnect, .client: false
        // Damage to a disk shows only after a kill.
        case .lostSuffix, .tornWrite, .bitFlip, .misdirectedWrite: false
        case nil: command != nil
        }
    }
}

extension PlannedTrial {
    package var losesPower: Bool { faults.contains { $0.form?.powerLoss != nil } }

    /// How long a rival waits after the load for a lease to run, once in a trial.
    package static let longestLeaseWait = UInt64.seconds(60)

    /// A user's server may restore a lock after a restart, but with too little of its lease. Any command may restart it.
    package var testsWholeLease: Bool {
        isFromFile && (hasCommands || faults.contains { $0.form?.isRestart == true })
    }

    /// Whether the users can be made to wait before a fault.
    package var holdsUsers: Bool { losesPower || isQuietRepeat }
}

extension TrialRecord {
    /// The faults of the window, and those after it.
    package var allFaults: [FaultRecord] { faults + (laterFaults ?? []) }

    /// Whether a node is still cut off or paused at the window's end.
    var endsWithCutOrPause: Bool {
        var isCut = false
        var paused: Set<NodeID> = []
        for fault in faults where fault.failure == nil {
            switch fault.form {
            case .partition?, .oneWay?: isCut = true
            case .heal?: isCut = false
            case .pause(let node)?: paused.insert(node)
            case .resume(let node)?, .kill(let node)?: paused.remove(node)
            default: break
            }
        }
        return isCut || !paused.isEmpty
    }

    /// Whether the later faults were a repeat of the planned ones. Those never cut the power.
    package var hasQuietRepeat: Bool { laterFaults?.contains { $0.form?.powerLoss != nil } == false }

    /// Says what happened in such a repeat.
    package var wordsOfQuietRepeat: String {
        plan.isDrill ? "your commands ran again while the load rested" : "fresh nodes got the faults again"
    }

    /// The faults that took effect, without the commands of a drill.
    package var happenedFaults: [Fault] { faults.filter { $0.happenedAfterNanoseconds != nil }.compactMap(\.form) }
}

extension FaultRecord {
    /// The same fault, timed from an earlier start.
    package func delayed(by nanoseconds: UInt64) -> FaultRecord {
        var moved = self
        moved.afterNanoseconds += nanoseconds
        moved.reachedAfterNanoseconds? += nanoseconds
        return moved
    }
}
