import InputFiles
import LoadGeneration
import LoopbackRuntime
import Measurement
import ProtocolKit
import Records
import UserText

/// The search for what earlier runs have left on running servers, and its removal.
package struct Sweep {
    /// A prefix that was found, and whether it may be removed.
    package struct Finding: Sendable {
        package enum State: Sendable {
            case abandoned
            /// Its trial still runs.
            case running
            /// It has a name that no load makes.
            case foreign(name: String)
        }

        package let leftover: Leftover
        package let state: State
    }

    /// How long heartbeats are watched. A trial writes one every second.
    ///
    /// A trial that is suspended or cut off writes none, and so looks abandoned.
    package static let watchSeconds = 5

    private let sweeper: any Sweeper
    private let start: String?

    /// Reaches the servers of a trial, whose load doesn't matter.
    package init(
        _ trial: PlannedTrial, catalogue: SystemCatalogue, passwords: ServerPasswords, interruption: Interruption
    ) throws {
        guard let system = try catalogue.resolve(trial).sweepable else {
            throw ScenarioError("clean can't search the servers of \(trial.variant)", at: .commandLine("--connect"))
        }
        sweeper = try system.sweeper(
            DeploymentRequest(toReach: trial, passwords: passwords, interruption: interruption))
        start = trial.workload.keyPrefix
    }

    /// Searches the servers. If there is anything, it takes ``watchSeconds`` more to see which trials still run.
    package func findings(beforeWatching: () -> Void) throws -> [Finding] {
        var survey = LeftoverSurvey(start: start)
        try sweeper.search(&survey)
        var signs: [String: SignOfLife] = [:]
        for leftover in survey.leftovers where leftover.foreignName == nil {
            signs[leftover.prefix] = try sweeper.signOfLife(of: leftover.prefix)
        }
        if !signs.isEmpty {
            beforeWatching()
            Pause.milliseconds(1_000 * Self.watchSeconds)
        }
        return try survey.leftovers.map { leftover in
            if let name = leftover.foreignName { return Finding(leftover: leftover, state: .foreign(name: name)) }
            let (before, now) = (signs[leftover.prefix], try sweeper.signOfLife(of: leftover.prefix))
            // The connections of a trial that was killed a moment ago may have been there at first.
            let isRunning = now == .connected || (before != .connected && before != now)
            return Finding(leftover: leftover, state: isRunning ? .running : .abandoned)
        }
    }

    /// Throws if some servers were left out.
    package func checkComplete() throws {
        if let omission = sweeper.omission { throw DeploymentError("not all servers were searched: \(omission)") }
    }

    /// Removes what was found, if it is abandoned, and returns whether it was.
    package func remove(_ finding: Finding) throws -> Bool {
        guard case .abandoned = finding.state else { return false }
        try sweeper.remove(finding.leftover.prefix)
        return true
    }
}

extension SweepableSystem {
    /// Removes the data of a trial that has ended, wherever among its servers that is now.
    ///
    /// - Returns: the addresses of the servers that no longer have any.
    func removeData(of request: DeploymentRequest, prefix: String) -> [String] {
        func remove(from addresses: [String]) throws {
            let sweeper = try sweeper(request.connecting(to: addresses))
            var survey = LeftoverSurvey(start: prefix)
            try sweeper.search(&survey)
            try sweeper.remove(prefix)
            if let omission = sweeper.omission { throw DeploymentError(omission) }
        }
        let all = request.plan.connect
        if (try? remove(from: all)) != nil { return all }
        // The former primary may be down.
        return all.filter { (try? remove(from: [$0])) != nil }
    }
}

extension SystemCatalogue {
    /// The system that can search a system's servers: its own, or for the Redis protocol the one that is Redis itself.
    func sweepable(for system: ResolvedSystem) throws -> (any SweepableSystem)? {
        if let own = system.outside { return own.sweepable }
        let redis = entries.compactMap(\.client).first { $0.plainRedis != nil }
        return try redis?.outside?.make(VariantOptions()) as? any SweepableSystem
    }
}

extension ResolvedSystem {
    /// The command that removes what a trial may leave on running servers. The trial's prefix isn't drawn yet.
    func cleaningCommand(after trial: PlannedTrial) -> String {
        let isImplied = outside == nil || (options.values.isEmpty && trial.connect.allSatisfy(ServerURL.isNeeded))
        let addresses = trial.connect.flatMap { ["--connect", $0] }
        let prefix = trial.workload.keyPrefix.map { ["--key-prefix=\($0)"] } ?? []
        return ShellText.text(
            of: ["coordbench", "clean"] + (isImplied ? [] : [trial.subjectToRepeat]) + addresses + prefix + ["--remove"]
        )
    }
}
