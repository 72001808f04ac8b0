extension Metric {
    /// Deterministic metrics that only the simulator produces, for exact gates. They are not CSV columns.
    public static let simulated: [Metric] = [
        .number(
            "message_delays", .number, .lower, .counted,
            "Message delays from the client's request to its reply, one after the other, both counted."
        ) { _ in nil },
        .number(
            "sync_delays", .number, .lower, .counted, "Syncs on the critical path of an operation, one after the other."
        ) { _ in nil },
        .number(
            stepAllocations, .bytes, .lower, .counted,
            "Bytes that the nodes' own steps allocate for an operation, median. Depends on the toolchain and build "
                + "configuration."
        ) { _ in nil },
        .number(
            "simulated_steps", .number, .neither, .counted, "Inputs that nodes and clients handled over all seeds."
        ) { _ in nil },
        .text(
            "simulated_digest", .counted, "A digest of the order and times of the events of all seeds."
        ) { _ in nil },
    ]

    private static let stepAllocations = "step_allocated_bytes_per_op"

    /// Whether the value depends on the compiler and build configuration.
    public var isOfToolchain: Bool { name == Self.stepAllocations }

    /// Whether papers state this metric, so that it can be used with `== audit`.
    public var isAudited: Bool {
        ["message_delays", "messages_per_op", "sync_delays", "syncs_per_op"].contains(name)
    }
}
