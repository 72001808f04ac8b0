import Records
import Workload

/// What one generator of a trial is created with, besides its driver.
struct LoadSeat: Sendable {
    /// Where a generator's operations go when they have ended.
    enum Recording {
        case off
        /// Straight to the judge, which no other generator has.
        case own
        /// To the judge of all generators in this process, once in each pass of the loop.
        case shared
        /// Into a journal, for judges on other hosts.
        case packed
    }

    let plan: PlannedTrial
    let share: LoadShare
    var trace: ArrivalTrace?
    /// The history of the process's first generator; nil for that one.
    var history: TrialHistory?
    var earlier = LoadFigures.Continuation()

    init(_ plan: PlannedTrial, generator: Int = 0) {
        self.plan = plan
        share = LoadShare(generator: generator, of: plan.generators, clients: plan.clients)
    }

    var recording: Recording {
        !plan.isJudged ? .off : plan.hasSeveralClocks ? .packed : share.isWhole ? .own : .shared
    }
}

extension PlannedTrial {
    /// Whether several ranks make the load.
    var hasSeveralClocks: Bool { ranks?.load.count ?? 1 > 1 }
}
