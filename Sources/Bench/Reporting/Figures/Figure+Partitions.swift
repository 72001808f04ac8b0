extension Figure {
    /// How the partitions of a sharded database changed.
    static let reshapes = [
        Figure("splits", "the number of splits", priority: 4, metric: "partition_splits"),
        Figure("moves", "the number of moves", priority: 4, metric: "partition_moves"),
    ]
}
