import Measurement

extension Metric {
    /// Throughput and error counts.
    static let outcome: [Metric] = [
        .number(
            "throughput_per_s", .perSecond, .higher, .measured, aliases: ["throughput"],
            "Useful operations inside the window, per second. Declined ones (aborts, refused try-acquires) don't count. "
                + "The `all` row leaves out follow-ups, so for locks it counts grants. Costs per operation have the "
                + "same unit."
        ) { row in
            guard row.record.windowNanoseconds > 0 else { return nil }
            return Double(row.operation.usefulCount) / (Double(row.record.windowNanoseconds) / 1e9)
        },
        .number("completed", .number, .higher, .measured, "Operations offered in the window that succeeded.") {
            Double($0.operation.completed)
        },
        .number(
            "errors", .number, .lower, .measured,
            "Operations offered in the window that did not succeed, for any reason."
        ) { Double($0.operation.errorCount) },
        .number(
            "error_share", .share, .lower, .measured, "Errors over all operations that ended, with success or without."
        ) { row in
            let ended = Double(row.operation.completed) + Double(row.operation.errorCount)
            return ended > 0 ? Double(row.operation.errorCount) / ended : nil
        },
        .number(
            "served_share", .share, .higher, .measured,
            "Share of the offered operations that succeeded; in a closed loop, those that blocked users would have "
                + "started count as offered. For a whole trial with faults: the share of the users' time (closed loop) "
                + "or of the operations (open loop) that was served in time, however the clients wait."
        ) { row in
            if let share = row.ofTrial(AvailabilityRecord.timelyShare(of: row.record.availability)) { return share }
            return row.operation.completed == 0 && row.operation.unserved == nil ? nil : row.operation.servedShare
        },
        .number("offered", .number, .neither, .measured, "Operations whose intended start lies in the window.") {
            $0.ofTrial(Double($0.record.arrivals.offered))
        },
        .number("failed", .number, .lower, .measured, "Offered operations answered with an error or cut off.") {
            $0.ofTrial(Double($0.record.arrivals.failed))
        },
        .number("timed_out", .number, .lower, .measured, "Offered operations not answered in the time given.") {
            $0.ofTrial(Double($0.record.arrivals.timedOut))
        },
        .number("dropped", .number, .lower, .measured, "Offered operations never sent because no slot was free.") {
            $0.ofTrial(Double($0.record.arrivals.dropped))
        },
        .number("in_flight_at_end", .number, .lower, .measured, "Offered operations still under way after the drain.") {
            $0.ofTrial(Double($0.record.arrivals.inFlightAtEnd))
        },
        .number(
            "unaccounted", .number, .lower, .measured,
            "Offered operations with no recorded outcome. Any value but 0 is a bug in the generator."
        ) { $0.ofTrial(Double($0.record.arrivals.unaccounted)) },
    ]

    /// How often users saw half-done transactions, in systems that don't hide them.
    static let isolation: [Metric] = [
        .number(
            "dirty_audits_share", .share, .lower, .measured,
            "Share of the audits of a bank that found the wrong total, because they saw transfers half done."
        ) { $0.ofTrial($0.record.extra("dirty_audits_share")) },
        .number(
            "half_done_ns", .nanoseconds, .lower, .measured,
            "How long a transfer is half done, on average: the amount missing from an audit divided by the amount "
                + "moved per nanosecond (Little's law)."
        ) { $0.ofTrial($0.record.extra("half_done_ns")) },
        .number(
            "delivery_us", .microseconds, .lower, .measured,
            "Mean time from a transfer until the receiver of its message has answered, where transfers send messages."
        ) { row in
            let delivered = Double(row.record.count(of: .messageDelivered))
            return row.ofTrial(
                delivered > 0 ? Double(row.record.count(of: .deliveryMicroseconds)) / delivered : nil)
        },
    ]

    /// The abort rate and lock hold time of transactions.
    static let transactions: [Metric] = [
        .number(
            "aborted_share", .share, .lower, .measured,
            "Share of the transactions that aborted, whatever the reason. Those that were tried again after a lock conflict"
                + " count once."
        ) { row in
            let aborted = Double(row.record.count(of: .transactionAborted))
            let all = aborted + Double(row.record.count(of: .transactionCommitted))
            guard row.record.faults.isEmpty, (row.record.incidents ?? []).allSatisfy({ $0.end == nil }) else {
                // A node's counts die with it, so only the clients know.
                let answered = Double(row.operation.completed)
                guard row.plan.family == .commit, answered > 0 else { return nil }
                return row.ofTrial(Double(row.operation.declined?.totalCount ?? 0) / answered)
            }
            return row.ofTrial(all > 0 ? aborted / all : nil)
        },
        .number(
            "lock_time_us", .microseconds, .lower, .measured,
            "Mean time for which a transaction holds its locks at a participant."
        ) { row in
            let released = Double(row.record.count(of: .locksReleased))
            return row.ofTrial(released > 0 ? Double(row.record.count(of: .lockMicroseconds)) / released : nil)
        },
    ]

    /// How evenly the work was spread over competing clients.
    static let fairness: [Metric] = [
        .number(
            "fairness_jain", .share, .higher, .measured, aliases: ["jain", "fairness"],
            "Jain's index over the clients' completed operations: 1 is even, 1/n means that one client got everything."
        ) { $0.ofTrial($0.record.fairness?.jainIndex) },
        .number(
            "fairness_min_share", .share, .higher, .measured,
            "The least served client's operations over an equal share."
        ) { $0.ofTrial($0.record.fairness?.minimumShare) },
        .number(
            "fairness_top_half_share", .share, .lower, .measured,
            "The share of all operations that the better-served half of the clients had: 0.5 is even."
        ) { $0.ofTrial($0.record.fairness?.topHalfShare) },
        .number(
            "fairness_relative_deviation", .number, .lower, .measured,
            "Standard deviation of the clients' operations over their mean."
        ) { $0.ofTrial($0.record.fairness?.relativeStandardDeviation) },
        .number(
            "overtakes", .number, .lower, .measured,
            "For thread locks: pairs of requests of which the later was served first: 0 is first come, first served."
        ) { $0.ofTrial($0.record.extra("overtakes")) },
        .number("longest_wait_ns", .nanoseconds, .lower, .measured, "The longest time from lock request to grant.") {
            $0.ofTrial($0.record.extra("longest_wait_ns"))
        },
        .number(
            "acquisitions_to_reacquire", .number, .neither, .measured,
            "For thread locks: the median number of grants from one grant to a thread until its next; the number of "
                + "threads when they take turns."
        ) { $0.ofTrial($0.record.extra("acquisitions_to_reacquire")) },
        .number(
            "hand_over_ns", .nanoseconds, .lower, .measured,
            "Median time from the release of a lock to the critical section of a thread or user that was waiting."
        ) { $0.ofTrial($0.record.extra("hand_over_ns")) },
        .number(
            "lock_overlaps", .number, .lower, .measured,
            "Grants of a lock while another user was still in its critical section, as after a pause past the lease."
        ) { $0.ofTrial($0.record.extra("lock_overlaps")) },
        .number(
            "stale_writes_refused", .number, .neither, .measured,
            "Writes of former lock holders that the guarded resource refused, because a later holder had written."
        ) { $0.ofTrial($0.record.extra("stale_writes_refused")) },
        .number(
            "stale_writes_accepted", .number, .lower, .measured,
            "Writes of former lock holders that the guarded resource accepted although a later holder had written."
        ) { $0.ofTrial($0.record.extra("stale_writes_accepted")) },
    ]
}
