import ArgumentParser
import Harness
import InputFiles
import Records

/// The flag for the length of a turn, during which one cluster is under load.
struct TurnFlags: ParsableArguments {
    @Option(
        help: """
            How long one cluster receives the load before the next has its turn. All clusters run at the same time. If \
            this is at least --duration, each is measured without interruption.
            """)
    var turn: String?

    /// The time in nanoseconds.
    var nanoseconds: UInt64 {
        get throws(ScenarioError) {
            guard let turn else { return TurnTaking.usualTurnNanoseconds }
            let possible = PairedDesign.possibleTurns
            guard let nanoseconds = Quantity.duration(turn), possible.contains(nanoseconds) else {
                throw ScenarioError(
                    "'\(turn)' is not a time of \(Quantity.describe(nanoseconds: possible.lowerBound)) to "
                        + "\(Quantity.describe(nanoseconds: possible.upperBound)); for example 50ms",
                    at: .commandLine("--turn"))
            }
            return nanoseconds
        }
    }
}
