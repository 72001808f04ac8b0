extension Metric {
    /// The figures of a sharded database. Each is empty if it didn't happen in the window.
    static let partitions: [Metric] = [
        counted("partition_splits", "partitionSplit", "Partitions that were split."),
        counted("partition_moves", "partitionMoved", "Partitions that were moved to other members."),
        counted(
            "partition_elections", "partitionLeaderElected",
            "Leaders that partitions elected, also after splits and moves."),
        counted(
            "locks_inquired", "lockInquired", "Locks that a partition asked about, because their clients had left them."
        ),
    ]

    private static func counted(_ name: String, _ event: String, _ summary: String) -> Metric {
        .number(name, .number, .neither, .measured, summary) { row in
            let count = row.record.count(named: event)
            return row.ofTrial(count > 0 ? Double(count) : nil)
        }
    }
}
