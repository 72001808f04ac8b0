extension Metric {
    static let placement: [Metric] = [
        extra(
            "lookup_ns", .nanoseconds, .measured,
            "Mean time of one placement lookup on its thread, waits for a processor included."),
        extra(
            "cold_lookup_ns", .nanoseconds, .measured,
            "Time of one placement lookup, averaged over sixteen in a row after the processor's caches were emptied."),
        extra("replica_lookup_ns", .nanoseconds, .measured, "Mean time to find the three nodes of a key's copies."),
        extra("build_us", .microseconds, .measured, "Time to build the placement function from the list of nodes."),
        extra("add_node_us", .microseconds, .measured, "Time to add a node to the placement function."),
        extra("remove_node_us", .microseconds, .measured, "Time to remove a node from the placement function."),
        extra("lookup_memory_bytes", .bytes, .counted, "Memory of the structures that placement lookups read."),
        extra(
            "balance_max_over_mean", .number, .counted, aliases: ["balance"],
            "Keys on the fullest node over its fair share: 1 is even."),
        extra(
            "balance_max_over_mean_by_chance", .number, .counted,
            "The same if the keys were assigned to nodes at random."),
        extra(
            "balance_relative_deviation", .share, .counted, "Standard deviation of keys by node over the fair share."),
        extra(
            "balance_relative_deviation_by_chance", .share, .counted,
            "The same if the keys were assigned to nodes at random."),
        extra(
            "keys_moved_fraction", .share, .counted, aliases: ["keys_moved"],
            "Keys that changed their node when one joined: the optimum is 1/(nodes + 1)."),
        extra("keys_moved_fraction_on_remove", .share, .counted, "Keys that changed their node when one was removed."),
        extra(
            "keys_moved_in_vain", .share, .counted,
            "The largest share of keys that one change moved between unchanged nodes: ideally 0."),
    ]

    /// A placement metric for which lower is better.
    private static func extra(_ name: String, _ unit: Unit, _ nature: Nature, aliases: [String] = [], _ summary: String)
        -> Metric
    {
        .number(name, unit, .lower, nature, aliases: aliases, summary) { $0.ofTrial($0.record.extra(name)) }
    }
}
