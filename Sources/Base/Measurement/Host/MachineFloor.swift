/// This machine's lower bounds for the basic steps of coordination algorithms.
///
/// They allow a latency to be expressed as a multiple of the algorithm's minimum on this machine.
public struct MachineFloor: Sendable, Codable, Equatable {
    /// One step's cost.
    public struct Cost: Sendable, Codable, Equatable {
        /// The median, nanoseconds.
        public let medianNanoseconds: Double
        /// The 99th percentile, nanoseconds.
        public let p99Nanoseconds: Double
        /// How many times it was measured.
        public let samples: Int

        /// A known cost, for tests and stored records.
        public init(medianNanoseconds: Double, p99Nanoseconds: Double, samples: Int) {
            self.medianNanoseconds = medianNanoseconds
            self.p99Nanoseconds = p99Nanoseconds
            self.samples = samples
        }

        /// Summarises one or more samples.
        init(of nanoseconds: [Double]) {
            precondition(!nanoseconds.isEmpty, "a cost needs a sample")
            let sorted = nanoseconds.sorted()
            self.init(
                medianNanoseconds: (sorted[(sorted.count - 1) / 2] + sorted[sorted.count / 2]) / 2,
                p99Nanoseconds: sorted[min(sorted.count - 1, sorted.count * 99 / 100)], samples: sorted.count)
        }
    }

    /// A 64-byte round trip between two blocking threads over loopback TCP without Nagle's delay.
    public var loopbackRoundTrip: Cost
    /// 512 bytes appended to a zero-filled file and synced with `fdatasync`.
    public var sync: Cost
    /// The cost of an append and sync while three files are synced concurrently.
    public var syncAmongThree: Cost
    /// One reading of the monotonic clock.
    public var clockRead: Cost
    /// How late a sleep until a given moment ends, at a timer slack of 1 ns.
    public var timerLateness: Cost
    /// Waking another thread through a condition variable: half of a round trip.
    public var threadHandOver: Cost

    /// Costs measured elsewhere.
    public init(
        loopbackRoundTrip: Cost, sync: Cost, syncAmongThree: Cost, clockRead: Cost, timerLateness: Cost,
        threadHandOver: Cost
    ) {
        self.loopbackRoundTrip = loopbackRoundTrip
        self.sync = sync
        self.syncAmongThree = syncAmongThree
        self.clockRead = clockRead
        self.timerLateness = timerLateness
        self.threadHandOver = threadHandOver
    }

    /// Measures all costs on dedicated threads, blocking for about `budgetNanoseconds` plus the time to create files.
    ///
    /// Temporary files go into `folder`, which must exist. Each cost is the lowest median of three rounds, because a
    /// lower bound should describe the undisturbed machine.
    ///
    /// Throws the error of the first system call that fails.
    ///
    /// Once `isCancelled` returns true, no further round begins.
    public static func measure(
        folder: String, budgetNanoseconds: UInt64 = 1_200_000_000, isCancelled: () -> Bool = { false }
    ) throws(MeasurementError) -> MachineFloor {
        var best = try round(folder: folder, budgetNanoseconds: budgetNanoseconds / 3)
        for _ in 1..<3 where !isCancelled() {
            let next = try round(folder: folder, budgetNanoseconds: budgetNanoseconds / 3)
            for step in steps where next[keyPath: step].medianNanoseconds < best[keyPath: step].medianNanoseconds {
                best[keyPath: step] = next[keyPath: step]
            }
        }
        return best
    }

    private static var steps: [WritableKeyPath<MachineFloor, Cost>] {
        [\.loopbackRoundTrip, \.sync, \.syncAmongThree, \.clockRead, \.timerLateness, \.threadHandOver]
    }

    private static func round(folder: String, budgetNanoseconds: UInt64) throws(MeasurementError) -> MachineFloor {
        let part = budgetNanoseconds / 6
        return MachineFloor(
            loopbackRoundTrip: try LoopbackProbe.measure(forNanoseconds: part),
            sync: try SyncProbe.measure(folder: folder, files: 1, forNanoseconds: part),
            syncAmongThree: try SyncProbe.measure(folder: folder, files: 3, forNanoseconds: part),
            clockRead: TimeProbe.clockRead(forNanoseconds: part),
            timerLateness: try TimeProbe.timerLateness(forNanoseconds: part),
            threadHandOver: try HandOverProbe.measure(forNanoseconds: part))
    }

    /// The lower bound on an operation's latency, from the median costs.
    ///
    /// A message delay costs half a round trip. A sync delay costs one sync while `disksBusy` nodes sync concurrently,
    /// estimated linearly from the measurements with one and three files. If one file measured slower than three, it was
    /// disturbed, and the lower figure counts.
    public func floorNanoseconds(messageDelays: Double, syncDelays: Double, disksBusy: Int) -> Double {
        precondition(messageDelays >= 0 && syncDelays >= 0, "delays are not negative")
        let alone = min(sync.medianNanoseconds, syncAmongThree.medianNanoseconds)
        let perFurtherDisk = (syncAmongThree.medianNanoseconds - alone) / 2
        let oneSync = alone + perFurtherDisk * Double(max(0, disksBusy - 1))
        return messageDelays * loopbackRoundTrip.medianNanoseconds / 2 + syncDelays * oneSync
    }
}
