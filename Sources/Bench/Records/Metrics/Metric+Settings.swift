import ProtocolKit

extension PlannedTrial {
    /// The variant's system, without options.
    public var systemName: String {
        system?.system ?? variant
    }

    /// How the subject runs, in a word: `sockets`, `simulator`, `threads`, `function` or `external`.
    public var runtimeName: String { runsInSimulator ? "simulator" : subject.runtimeName }

    /// How operations arrive, in a word: `closed`, `constant`, `poisson`, `burst:100` or `trace`.
    public var arrivalName: String {
        switch arrival {
        case .closed: "closed"
        case .constant: "constant"
        case .poisson: "poisson"
        case .burst(let size, _): "burst:\(size)"
        case .trace: "trace"
        }
    }

    /// The requested rate in operations per second; nil for a closed loop or a trace of simultaneous arrivals.
    public var offeredPerSecond: Double? {
        switch arrival {
        case .closed: nil
        case .constant(let rate), .poisson(let rate), .burst(_, let rate): rate
        case .trace(let trace): trace.perSecond > 0 ? trace.perSecond : nil
        }
    }
}

extension Metric {
    /// The subject and its load: together they identify a row.
    static let settings = subject + columns.compactMap(\.column) + scope

    private static let subject: [Metric] = [
        .number("trial", .number, .neither, .setting, "Position of the trial in the run's plan, from 1.") {
            Double($0.plan.number)
        },
        .number("repetition", .number, .neither, .setting, "Which repetition of the same settings, from 1.") {
            Double($0.plan.repetition)
        },
        .text(
            "arm", .setting, words: PairedPlace.Arm.allCases.map(\.rawValue),
            "In a comparison: `A`, `B`, or A again as its control, `A'`."
        ) {
            $0.plan.pairing?.arm.rawValue
        },
        .number(
            "block", .number, .neither, .setting,
            "In a comparison: which block the trial belongs to, from 1; 0 warms up and isn't analysed."
        ) { row in row.plan.pairing.map { Double($0.block) } },
        .text("group", .setting, "The heading that the scenario gives the trial.") {
            $0.plan.group.isEmpty ? nil : $0.plan.group
        },
        .text("system", .setting, "The system under test, without options.") { $0.plan.systemName },
        .text("variant", .setting, "The system with its options, as the command line and scenarios take it.") {
            $0.plan.variant
        },
        .text("family", .setting, "`consensus`, `locks`, `placement` or `commit`.") { $0.plan.family.rawValue },
        .text(
            "runtime", .setting,
            "`sockets` (nodes on TCP), `simulator` (virtual time), `threads`, `function` or `external` (servers that were already "
                + "running)."
        ) { $0.plan.runtimeName },
    ]

    /// The part of the trial that the row is about.
    private static let scope: [Metric] = [
        .number("window_s", .seconds, .neither, .setting, "Actual length of the measured window.") {
            Double($0.record.windowNanoseconds) / 1e9
        },
        .text("operation", .setting, "The kind of operation, or `all`.") { $0.operation.kind },
    ]

    /// The settings in column order, starting with those whose position is stable.
    private static let columns: [TrialSetting] = {
        let first: [TrialSetting] = [
            .nodes, .isolation, .durability, .arrival, .clients, .inFlight, .rate, .mix, .keys, .keyCount, .valueSize,
        ]
        return first + TrialSetting.all.filter { !first.contains($0) }
    }()
}
