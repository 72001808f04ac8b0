import ProtocolKit

// While a replica is down, the load overwrites all its keys. That would hide what the replica has lost.
extension TransactionSource: WriteStakingSource {
    /// The highest number that a ``WriteMark`` can hold.
    private static let stakingUser = 1 << 18 - 1

    /// A transaction of the load has several keys, and may be half done.
    package static var stakesResembleLoad: Bool { false }

    /// Our own algorithms get none, since the simulator tests their recovery.
    package static func stakedWrites(_ number: Int, options: WorkloadOptions, with extras: [ExtraWrite])
        -> [StakedWrite<TransactionPlan>]
    {
        guard options.keyPrefix != nil else { return [] }
        var series: [StakedWrite<TransactionPlan>] = []
        for space in writtenSpaces(options) {
            // Each series has a branch of accounts to itself.
            let index = space.count(in: options) + number * TransactionService.partitions
            let key = space.firstKey(in: options) + Int64(index)
            var scan = read(of: key, in: space)
            scan.isScan = true
            for precursor in [nil, series.count] {
                var write = rewrite(of: key, in: space)
                write.origin = (stakingUser, 2 * KeySpace.allCases.count * number + series.count + 1)
                write.isLastCheck = true
                series.append(
                    StakedWrite(
                        write: write, read: scan, removal: nil, kind: "a transaction", marker: nil,
                        precursor: precursor, contender: nil))
            }
        }
        return series
    }
}
