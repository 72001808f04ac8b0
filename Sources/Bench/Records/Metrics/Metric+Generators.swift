extension Metric {
    /// Where the load was made.
    static let generators: [Metric] = [
        .number("generator_threads", .number, .neither, .setting, "Threads that make the load, on each rank.") {
            $0.plan.subject.hasConnections ? Double($0.plan.threads ?? 1) : nil
        },
        .number("generator_ranks", .number, .neither, .setting, "MPI ranks that make the load.") {
            $0.plan.ranks.map { Double($0.load.count) }
        },
    ]
}
