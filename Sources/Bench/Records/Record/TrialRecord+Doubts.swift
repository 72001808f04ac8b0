extension TrialRecord {
    /// Whether a fault or an overload explains the trial's errors. They are then a result, and no flaw of the measuring.
    package var hasExplainedErrors: Bool {
        // A fault doesn't explain the errors of a system that was failing before it.
        let wasServing = availability.filter(\.since.isEmpty).allSatisfy { period in
            // A user may have waited for a lock from long before the fault that failed its request.
            period.timelyShare ?? 1 >= 0.9
                || (plan.longestHoldNanoseconds > 0 && period.kinds.allSatisfy { $0.answered == $0.attempted })
        }
        let isStruck = wasServing && faults.contains { $0.happenedAfterNanoseconds != nil }
        let isOverCapacity = plan.capacity.map { plan.offeredPerSecond ?? 0 > Double($0.perSecond) } ?? false
        let isOverloaded = plan.faults.isEmpty && (isOverCapacity || (arrivals.dropped > 0 && arrivals.failed == 0))
        return validity.refusals.contains(.errors) && (isStruck || isOverloaded)
    }

    /// Whether some kind of operation didn't come back after the faults.
    package var endsWithoutService: Bool { !plan.faults.isEmpty && validity.has(.errors) }

    static let earlyFailures = "operations kept failing, also before the first fault"

    /// Whether ``endsWithoutService`` is the load's doing, and not a fault's.
    package var failsBeforeFaults: Bool { validity.gravest.contains { $0.contains(Self.earlyFailures) } }

    static let lateService = "service came back only after the window"

    /// Whether ``endsWithoutService`` only because the window was too short.
    package var isServedLate: Bool { validity.notes.contains { $0.contains(Self.lateService) } }

    static let furtherOutage = "the window ended in an outage that began well after the last fault"

    /// Whether ``endsWithoutService`` although there was service after the faults.
    package var endsInFurtherOutage: Bool { validity.notes.contains { $0.contains(Self.furtherOutage) } }

    static let lastingFailures = "some operations still failed at the window's end"

    /// Whether ``endsWithoutService`` although each kind of operation was served again.
    package var endsWithSomeFailures: Bool { validity.notes.contains { $0.contains(Self.lastingFailures) } }

    /// Whether the errors of a fault have outlasted the window. That fault does explain them.
    package var hasErrorsAfterWindow: Bool { isServedLate || endsWithSomeFailures }

    package var warningOfBusyAdapters: String {
        "the adapters of \(plan.variant) are its main bottleneck: the machine was busy, and they used more of it than "
            + "the nodes"
    }

    package var hasBusyAdapters: Bool { warnings.contains(warningOfBusyAdapters) }

    /// The reasons for which reports put the trial's figures in doubt. Exit codes and columns follow ``validity``.
    package var doubts: [Validity.Reason] {
        // A broken invariant ends a simulated trial, which is its result.
        let wasEndedByViolation = verdict.isViolated && !isInterrupted && plan.runsInSimulator
        return validity.refusals.filter {
            !($0 == .errors && hasExplainedErrors) && !($0 == .interrupted && wasEndedByViolation)
        }
    }
}
