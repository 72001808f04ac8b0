import Deployments
import LoadGeneration
import ProtocolKit
import Records

/// The losses of power that follow a trial's window. One loss tests only one moment of one write, and a store may have many.
struct FurtherLosses {
    static let most = 100
    /// Service has a quarter of this time to come back.
    private static let turnNanoseconds = UInt64.seconds(240)

    /// The trial with one such loss as its faults.
    private var plan: PlannedTrial
    /// The faults of another loss that follows the restart at once.
    private let secondLoss: [TimedFault]
    /// No further one begins after this time.
    let longestNanoseconds: UInt64

    /// Nil if the load can't go on, or the nodes may need a user's command to recover.
    ///
    /// - Parameter isSearch: see ``TrialEnvironment/isSearch``. Only every fourth round then has some.
    init?(after trial: PlannedTrial, isSearch: Bool) {
        guard !isSearch || trial.seed % 4 == 0 else { return nil }
        longestNanoseconds = .seconds(isSearch ? 30 : 600)
        guard trial.losesPower, trial.isJudged, trial.isSteadyLoad, trial.requests == nil, !trial.hasCommands else {
            return nil
        }
        let tearing = trial.faults.contains { $0.form?.powerLoss == .torn } ? " torn" : ""
        func faults(at cue: String) throws -> [TimedFault] {
            let losses = (0..<trial.nodes).map { "\($0 == 0 ? cue : "+0s") power-off \($0)\(tearing)" }
            let restarts = (0..<trial.nodes).map { "\($0 == 0 ? "+10ms" : "+0s") restart \($0)" }
            return try (losses + restarts).map(TimedFault.init(parsing:))
        }
        guard let first = try? faults(at: "served+100ms"), let second = try? faults(at: "+10ms") else { return nil }
        secondLoss = second
        plan = trial
        plan.faults = first
        plan.windowNanoseconds = Self.turnNanoseconds
    }

    func plan(for role: LossRole) -> PlannedTrial {
        var own = plan
        if role == .double { own.faults += secondLoss }
        return own
    }

    var notice: String {
        let time = Quantity.describe(nanoseconds: longestNanoseconds)
        return
            "note: a loss of power tests only one moment of a write, so up to \(Self.most) more follow (at most \(time))"
    }

    /// - Parameter number: the losses before it.
    func turn(_ number: Int) -> LoadTurn {
        let seed = plan.seed &+ UInt64(number + 1)
        var turn = LoadTurn(warmUpNanoseconds: 0, windowNanoseconds: plan.windowNanoseconds, seed: seed)
        turn.isOvertime = true
        return turn
    }
}
