import ProtocolKit

extension SimulationResult {
    static let outside = "the run is outside the system's fault model: "

    /// Names the cause of a failure that the run's settings explain: a scripted fault outside the system's model, or a
    /// timeout that is too short.
    ///
    /// Progress isn't owed then, so a lack of it leaves the run without a verdict. A wrong answer stays a violation.
    mutating func explain(by simulation: Simulation, _ options: SimulationOptions, pace: Pace) {
        guard outcome != .passed, options.mutation == nil, options.load == nil else { return }
        var model = simulation.world.model
        // A simulated partition only delays the messages of reliable links.
        model.links = .lossy
        /// Short timeouts are to blame only if the same seed does better with the defaults.
        func shortTimeouts() -> String? {
            guard let short = options.objectionToTimeouts(of: simulation.system, at: pace) else { return nil }
            let again = simulation.run(options.withDefaultTimeouts(of: simulation.system)).outcome
            return again == .passed ? short : nil
        }
        guard outcome.isViolated else {
            guard case .notChecked(let reason) = liveness, let short = shortTimeouts() else { return }
            liveness = .notChecked("\(short) (\(reason))")
            return
        }
        var scripted: [Fault] = []
        if case .script = options.faults { scripted = faults.map(\.fault) }
        let cause = model.breach(by: scripted, durability: options.durability)
        // A node that refuses to go on after such a fault does the right thing.
        let isSafe = (halts.isEmpty || cause != nil) && !verdicts.contains(where: \.verdict.isViolated)
        guard isSafe, violation?.isOfProgress != false else {
            breach = cause ?? (model.delays == .bounded ? shortTimeouts() : nil) ?? breach
            return
        }
        let losses = cause ?? model.excessLosses(in: scripted, durability: options.durability)
        guard let reason = losses.map({ Self.outside + $0 }) ?? shortTimeouts() else { return }
        let effect = halts.first.map { "node \($0.node) halted" } ?? "the system made no progress"
        (violation, halts, liveness) = (nil, [], .notChecked("\(effect); \(reason)"))
    }
}
