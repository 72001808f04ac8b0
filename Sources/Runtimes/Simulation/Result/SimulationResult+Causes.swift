import ProtocolKit

extension SimulationResult {
    /// Names the cause of a failure that the run's settings explain: a scripted fault outside the system's model, or a
    /// timeout that is too short.
    ///
    /// Progress isn't owed then, so a lack of it leaves the run without a verdict. A wrong answer stays a violation.
    mutating func explain(by simulation: Simulation, _ options: SimulationOptions, pace: Pace) {
        guard outcome.isViolated, options.mutation == nil, options.load == nil else { return }
        var model = simulation.world.model
        // A simulated partition only delays the messages of reliable links.
        model.links = .lossy
        var cause: String?
        if case .script = options.faults {
            cause = model.breach(by: faults.map(\.fault), durability: options.durability)
        }
        let short = options.objectionToTimeouts(of: simulation.system, at: pace)
        // A node that refuses to go on after such a fault does the right thing.
        let isSafe = (halts.isEmpty || cause != nil) && !verdicts.contains(where: \.verdict.isViolated)
        if isSafe, violation?.isOfProgress != false, let reason = cause.map({ Self.outside + $0 }) ?? short {
            let effect = halts.first.map { "node \($0.node) halted" } ?? "the system made no progress"
            (violation, halts, liveness) = (nil, [], .notChecked("\(effect); \(reason)"))
        } else {
            breach = cause ?? (model.delays == .bounded ? short : nil)
        }
    }

    static let outside = "the run is outside the system's fault model: "
}
