import ProtocolKit

extension Engine {
    /// Notes a broken assumption of a measured run, which doesn't wait for goals.
    func noteExcuses() {
        for case (let name, .excused(let reason)) in system.restingStates {
            liveness = .notChecked("\(name): \(reason)")
        }
    }

    /// Whether the system has reached the goals of its invariants. If it hasn't, it is asked again later or the run ends.
    func hasReachedGoals() -> Bool {
        for (name, state) in system.restingStates {
            switch state {
            case .reached: continue
            case .excused(let reason), .restless(let reason): liveness = .notChecked("\(name): \(reason)")
            case .pending(let flaw) where mayWait(for: flaw):
                queue.push(.settle, at: now + options.convergenceLimitNanoseconds / 150, target: 0, payload: 0)
                return false
            // A goal may need a node that was left out of the healing.
            case .pending where isHealed.contains(false) && world.model.restarts: continue
            case .pending(let flaw): miss(name, "after all was quiet, \(flaw)")
            }
            phase = .finished
            return false
        }
        return true
    }

    /// Whether a goal has time left. The time is extended, up to twenty times, as long as the shortfall changes.
    private func mayWait(for flaw: String) -> Bool {
        guard let earlier = lastShortfall.flaw else {
            lastShortfall.flaw = flaw
            return true
        }
        guard now >= quietUntil else { return true }
        guard flaw != earlier, lastShortfall.extensions < 20 else { return false }
        (lastShortfall, quietUntil) = ((flaw, lastShortfall.extensions + 1), now + options.convergenceLimitNanoseconds)
        return true
    }
}
