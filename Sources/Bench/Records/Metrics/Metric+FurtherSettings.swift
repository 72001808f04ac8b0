import Workload

extension Metric {
    /// The remaining settings that rows can differ in. Columns keep their positions, so these come last.
    static let furtherSettings: [Metric] = [
        time("hold_ns", of: .hold, "How long a lock is held.") { $0.workload.holdNanoseconds },
        time("lease_ns", of: .lease, "How long a lock's lease lasts.") { $0.workload.leaseNanoseconds },
        time("think_ns", of: .think, "The mean pause between a user's operations.") { $0.think.meanNanoseconds },
        time("timeout_ns", of: .timeout, "The timeout of an operation.") { $0.timeoutNanoseconds },
        time("warm_up_ns", of: .warmUp, "The time before the window.") { $0.warmUpNanoseconds },
        time("duration_ns", of: .duration, "The planned length of the window.") { $0.windowNanoseconds },
        .text("think_law", .setting, "The distribution of the pause, unless it is constant.") { row in
            row.plan.thinkLaw.map { "\($0)" }
        },
        words("shape", of: .shape, "How an open loop's rate varies, unless it is steady."),
        words("transaction", of: .transaction, "The shape of transactions, if one was given."),
        words("population", of: .population, "The groups of clients."),
        words("faults", of: .faults, "The planned faults."),
        .text("judge", .setting, words: ["on", "off"], "Whether the history was checked.") {
            $0.plan.isJudged ? "on" : "off"
        },
    ]

    private static func time(
        _ name: String, of setting: TrialSetting, _ summary: String,
        _ value: @escaping @Sendable (PlannedTrial) -> UInt64
    ) -> Metric {
        .number(name, .nanoseconds, .neither, .setting, summary) {
            setting.matters(to: $0.plan) ? Double(value($0.plan)) : nil
        }
    }

    private static func words(_ name: String, of setting: TrialSetting, _ summary: String) -> Metric {
        .text(name, .setting, summary) {
            setting.text(for: $0.plan).flatMap { $0 == TrialSetting.usualText ? nil : $0 }
        }
    }
}
