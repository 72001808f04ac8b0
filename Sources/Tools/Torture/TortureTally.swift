/// Counts of a torture run's events, by kind.
package struct TortureTally: Sendable {
    package enum Deed: Int, Sendable, CaseIterable {
        case round, command, unanswered, refused, keyChecked
        case kill, restart, powerCut, pause, partition, fullDisk
        case damagedFile, damageRefused, damageHarmless, replacement
        case garbageConnection, slowReader

        /// The plural that the report prints.
        package var name: String {
            switch self {
            case .round: "rounds"
            case .command: "commands answered as the model says"
            case .unanswered: "commands cut off by a fault"
            case .refused: "commands refused"
            case .keyChecked: "keys, accounts and locks checked after faults and restarts"
            case .kill: "nodes killed (SIGKILL)"
            case .restart: "nodes restarted"
            case .powerCut: "logs cut back to what was synced"
            case .pause: "nodes paused (SIGSTOP)"
            case .partition: "partitions"
            case .fullDisk: "disks filled"
            case .damagedFile: "files damaged"
            case .damageRefused: "starts refused because of damage"
            case .damageHarmless: "starts on damage that lost nothing acknowledged"
            case .replacement: "nodes replaced after they had lost their files"
            case .garbageConnection: "connections with garbage"
            case .slowReader: "clients that didn't read"
            }
        }
    }

    private var counts = [Int](repeating: 0, count: Deed.allCases.count)

    package init() {}

    package subscript(deed: Deed) -> Int {
        get { counts[deed.rawValue] }
        set { counts[deed.rawValue] = newValue }
    }

    package static func += (tally: inout TortureTally, other: TortureTally) {
        for deed in Deed.allCases { tally[deed] += other[deed] }
    }
}
