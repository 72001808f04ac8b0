import InputFiles
import ProtocolKit
import Records
import Workload

extension MatrixExpansion {
    /// Sets how a trial's operations arrive, and the search that it begins.
    func setArrivals(of trial: inout PlannedTrial, _ one: TrialMatrix) throws(ScenarioError) {
        if !matrix.findMax.isEmpty { setShortWindow(of: &trial, one) }
        let rate = try searchedRate(trial, one) ?? one.rate.first
        let arrival = one.arrival.first
        switch (arrival?.value, rate) {
        case (.closed, let rate?):
            throw ScenarioError(
                "a closed loop has no rate; leave rate out or take arrival constant or poisson", at: rate.place)
        case (.trace(let path), let rate):
            try refuseThinkTime(one)
            try setTrace(path, rate: rate?.value, at: arrival?.place ?? matrix.place, of: &trial, one)
        case (.closed, nil), (nil, nil):
            let think = one.think.first?.value ?? .constant(0)
            trial.arrival = .closed(thinkNanoseconds: think.meanNanoseconds)
            if case .constant = think { break }
            trial.thinkLaw = think
        case (_?, nil):
            throw ScenarioError(
                "arrival \(trialWord(one)) needs a rate; for example \(TrialSetting.rate.example)",
                at: arrival?.place ?? matrix.place)
        case (let law, let rate?):
            try check(rate, trial, one)
            try refuseThinkTime(one)
            trial.arrival =
                switch law {
                case .poisson: .poisson(perSecond: rate.value)
                case .burst(let size): .burst(size: size, perSecond: rate.value)
                default: .constant(perSecond: rate.value)
                }
        }
        try setShape(of: &trial, one, hasRate: rate != nil)
        try setSearch(of: &trial)
    }

    /// Shortens the default window, because a search runs many trials and needs only one figure from each.
    private func setShortWindow(of trial: inout PlannedTrial, _ one: TrialMatrix) {
        if one.duration.isEmpty { trial.windowNanoseconds = SaturationRequest.usualWindowNanoseconds }
        if one.warmUp.isEmpty { trial.warmUpNanoseconds = SaturationRequest.usualWarmUpNanoseconds }
    }

    private func trialWord(_ one: TrialMatrix) -> String {
        switch one.arrival.first?.value {
        case .burst(let size): "burst:\(size)"
        case .poisson: "poisson"
        default: "constant"
        }
    }

    private func check(
        _ rate: Placed<Double>, _ trial: PlannedTrial, _ one: TrialMatrix
    ) throws(ScenarioError) {
        let arrivals = rate.value * Double(trial.windowNanoseconds + trial.warmUpNanoseconds) / 1e9
        guard arrivals >= 1, arrivals <= Double(ArrivalSchedule.largestCount) else {
            throw ScenarioError(
                "the rate gives \(arrivals) operations in the trial; 1 to \(ArrivalSchedule.largestCount) "
                    + "are possible", at: rate.place)
        }
        guard case .burst(let size)? = one.arrival.first?.value, arrivals < Double(size) else { return }
        throw ScenarioError(
            "the rate gives \(arrivals) operations in the trial, less than one burst of \(size)", at: rate.place)
    }

    private func refuseThinkTime(_ one: TrialMatrix) throws(ScenarioError) {
        guard let think = one.think.first(where: { !$0.value.isNone }) else { return }
        throw ScenarioError("think time belongs to a closed loop; leave it or rate out", at: think.place)
    }

    /// Sets a trace as the arrival process. The window defaults to the trace's length and can't exceed it.
    private func setTrace(
        _ path: String, rate: Double?, at place: ScenarioPlace, of trial: inout PlannedTrial, _ one: TrialMatrix
    ) throws(ScenarioError) {
        let found: (reference: PlannedTrial.TraceReference, lengthNanoseconds: UInt64)
        do {
            found = try traces.reference(to: path, rate: rate)
        } catch {
            throw ScenarioError("\(error)\(NamedFile.searched(for: path, at: place))", at: place)
        }
        trial.arrival = .trace(found.reference)
        let length = found.lengthNanoseconds
        if matrix.duration.isEmpty {
            trial.windowNanoseconds = max(length, Self.shortestWindow)
        } else if let duration = one.duration.first, duration.place == .builtIn {
            trial.windowNanoseconds = min(duration.value, max(length, Self.shortestWindow))
        } else if let duration = one.duration.first, duration.value > max(length, Self.shortestWindow) {
            throw ScenarioError(
                "the trace lasts \(Quantity.describe(nanoseconds: length)), less than this; leave duration out to take "
                    + "all of it, or rate lower to stretch it", at: duration.place)
        }
    }

    /// The same minimum as for an explicit duration.
    private static var shortestWindow: UInt64 { 10_000_000 }

    private func setShape(
        of trial: inout PlannedTrial, _ one: TrialMatrix, hasRate: Bool
    ) throws(ScenarioError) {
        guard let shape = one.shape.first(where: { $0.value != .steady }) else { return }
        guard hasRate else {
            throw ScenarioError(
                "a shape needs a rate; for example \(TrialSetting.rate.example)", at: shape.place)
        }
        if case .trace = trial.arrival {
            throw ScenarioError(
                "a trace has a shape of its own; leave shape or the trace out", at: shape.place)
        }
        trial.shape = shape.value
    }

    // MARK: Searches

    /// The starting rate of a search; nil without a search.
    private func searchedRate(
        _ trial: PlannedTrial, _ one: TrialMatrix
    ) throws(ScenarioError) -> Placed<Double>? {
        guard let objective = matrix.findMax.first else { return nil }
        func refuse(_ reason: String) -> ScenarioError { ScenarioError(reason, at: objective.place) }
        guard trial.subject.hasConnections else {
            throw refuse("\(trial.variant) is not offered operations at a rate, so there is none to be searched for")
        }
        switch one.arrival.first?.value {
        case .closed: throw refuse("a closed loop has no rate to be searched for; take arrival constant or poisson")
        case .trace: throw refuse("a trace has a rate of its own; take arrival constant, poisson or burst")
        default: break
        }
        guard one.shape.allSatisfy({ $0.value == .steady }) else {
            throw refuse("a varying rate can't be searched for; leave shape out")
        }
        return one.rate.first ?? Placed(SaturationRequest.usualStart, at: .builtIn)
    }

    private func setSearch(of trial: inout PlannedTrial) throws(ScenarioError) {
        guard let first = matrix.findMax.first, let start = trial.offeredPerSecond else {
            if let tolerance = matrix.findMaxTolerance.first, matrix.findMax.isEmpty {
                throw ScenarioError("a tolerance needs something to find: give find-max too", at: tolerance.place)
            }
            return
        }
        let objective = matrix.findMax.dropFirst().reduce(first.value) { $0.and($1.value) }
        for threshold in objective.thresholds {
            guard let kind = threshold.operation, !trial.workload.mix.kinds.contains(kind) else { continue }
            throw ScenarioError(
                "'\(threshold)': the mix \(trial.workload.mix) has no '\(kind)'", at: first.place)
        }
        var search = SaturationRequest(objective: objective, startPerSecond: start)
        if let tolerance = matrix.findMaxTolerance.first { search.tolerance = tolerance.value }
        if let steps = matrix.mostSearchSteps {
            search.mostSteps = steps
        } else {
            search.searches = SaturationRequest.usualSearches
        }
        trial.search = search
    }
}
