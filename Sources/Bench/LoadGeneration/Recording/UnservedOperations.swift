/// The operations that were given up in the window, for as long as their users haven't been served again.
///
/// Such an operation is charged with the time from its intended start until its user's next answer, or until the
/// window's end. Operations of one kind and party that started within 1/4,096 of the window are kept together.
struct UnservedOperations {
    struct Run {
        var kind: Int
        var count: UInt64
        var firstStart: UInt64
        /// Taking the latest start gives a lower bound for all operations of the run.
        var latestStart: UInt64
    }

    private static let slotCount: UInt64 = 4096
    /// Beyond this many runs, an operation joins its party's last run of that kind, whenever that started.
    private static let mostRuns = 1 << 18

    /// The runs by party.
    private var runs: [[Run]] = []
    private var runCount = 0
    private var slotNanoseconds: UInt64 = 1

    var isEmpty: Bool { runCount == 0 }

    mutating func beginWindow(nanoseconds: UInt64) {
        slotNanoseconds = nanoseconds / Self.slotCount + 1
    }

    mutating func add(kind: Int, party: Int, start: UInt64) {
        while runs.count <= party { runs.append([]) }
        if let last = runs[party].lastIndex(where: { $0.kind == kind }),
            runCount >= Self.mostRuns || start &- runs[party][last].firstStart < slotNanoseconds
        {
            runs[party][last].count += 1
            runs[party][last].latestStart = max(runs[party][last].latestStart, start)
            return
        }
        runs[party].append(Run(kind: kind, count: 1, firstStart: start, latestStart: start))
        runCount += 1
    }

    /// Removes and returns a party's operations.
    mutating func take(of party: Int) -> [Run] {
        guard party < runs.count, !runs[party].isEmpty else { return [] }
        defer { runs[party] = [] }
        runCount -= runs[party].count
        return runs[party]
    }

    mutating func takeAll() -> [Run] {
        defer { (runs, runCount) = ([], 0) }
        return Array(runs.joined())
    }
}
