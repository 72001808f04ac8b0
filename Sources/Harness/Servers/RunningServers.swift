import LoopbackRuntime
import Records
import Verification

/// The servers under `--connect`, for one trial.
struct RunningServers {
    /// Where the load goes. If a single server redirects writes, that is the redirection's target.
    private(set) var addresses: [SocketAddress] = []
    private(set) var warnings: [String] = []
    /// The servers that delete keys when they are full, as they were before the load.
    private var evicting: [(socket: SocketAddress, state: ServerState)] = []

    /// Checks that the servers answer and can take the load.
    init(of plan: PlannedTrial, _ environment: TrialEnvironment) throws {
        for text in plan.connect {
            let probe = try ServerProbe(text, environment.passwords)
            // A server that was started for this trial holds nobody's data.
            try probe.state.check(plan, allowsEviction: environment.allowsEviction || environment.server != nil)
            if probe.state.evictionPolicy != nil { evicting.append((probe.socket, probe.state)) }
            let elsewhere = plan.connect.count == 1 ? try probe.redirection(prefix: plan.workload.keyPrefix ?? "") : nil
            if let elsewhere, elsewhere != probe.socket {
                warnings.append("\(probe.socket) sends writers to \(elsewhere), which was measured instead")
            }
            addresses.append(elsewhere ?? probe.socket)
        }
    }

    /// Says which servers have evicted keys since the trial began; nil if none has.
    func evictions() -> String? {
        let sentences = evicting.compactMap { socket, before -> String? in
            let facts = (try? ControlConnection(to: socket).info()) ?? [:]
            guard let first = before.evictedKeys,
                let last = ServerState(address: before.address, facts: facts).evictedKeys,
                last > first
            else { return nil }
            return
                "\(before.address) was full and evicted \(last - first) keys during the trial (\(before.evictionPolicy ?? ""))"
        }
        return sentences.isEmpty ? nil : sentences.joined(separator: "; ")
    }
}

extension TrialRecord {
    /// Notes that servers have evicted keys, and names that with each violation, since it loses written values.
    mutating func note(evictions: String) {
        warnings.append(evictions)
        for place in verdicts.indices {
            guard var example = verdicts[place].verdict.counterexample else { continue }
            example.summary += "; eviction is the likely cause: \(evictions)"
            verdicts[place].verdict = .violated(example)
        }
    }
}
