import Dispatch
import LoadGeneration
import LoopbackRuntime
import Measurement
import ProtocolKit
import Records
import Synchronization

/// The examination of running servers: it looks at their members again and again, beside a light load.
package struct HealthCheck {
    /// The times from the start until which members are looked at, at least and at most, and at which the load is stopped.
    private static let times = (least: UInt64.seconds(5), most: UInt64.seconds(10), load: UInt64.seconds(18))
    private static let pauseMilliseconds = 250
    private static let load: [(field: TrialSetting, values: [String])] = [
        (.inFlight, ["1"]), (.keyCount, ["8"]), (.valueSize, ["64"]),
        (.warmUp, ["0s"]), (.duration, ["5s"]), (.timeout, ["2s"]),
    ]

    private let trial: PlannedTrial
    private let catalogue: SystemCatalogue
    private let environment: TrialEnvironment
    private let inspector: any Inspector
    /// The system that makes the load, with the user's options.
    private let variant: Variant

    /// Prepares to reach the servers of a trial, whose load doesn't matter.
    package init(
        _ trial: PlannedTrial, catalogue: SystemCatalogue, passwords: ServerPasswords, interruption: Interruption
    ) throws {
        guard trial.systemFile == nil, let own = try catalogue.resolve(trial).sweepable,
            let system = own as? any InspectableSystem
        else {
            throw ScenarioError("the servers of \(trial.variant) can't be examined", at: .commandLine("--connect"))
        }
        (self.trial, self.catalogue) = (trial, catalogue)
        environment = try TrialEnvironment(ofRunningServers: passwords, interruption: interruption)
        inspector = try system.inspector(DeploymentRequest(plan: trial, folder: "", environment: environment))
        variant = Variant(system: type(of: own).descriptor.name, options: trial.system?.options ?? VariantOptions())
    }

    /// See ``Inspector/delays()``.
    package func delays() throws -> ClusterDelays { try inspector.delays() }

    /// - Parameter writes: whether there is a load.
    package func run(writes: Bool) -> HealthReport {
        let start = MonotonicClock.now()
        var history = MemberHistory(inspector.look(), at: start)
        func look() {
            Pause.milliseconds(Self.pauseMilliseconds)
            let time = MonotonicClock.now()
            history.add(inspector.look(), at: time)
        }
        func hasTime(until limit: UInt64) -> Bool {
            !environment.interruption.isRequested && MonotonicClock.now() < start + limit
        }
        // An election may be under way.
        while !history.last.isServing, history.last.isReached, hasTime(until: Self.times.least) { look() }
        let first = findings(in: history)
        let load = writes ? startLoad(on: history.last, after: first, until: start + Self.times.load) : nil
        while load?.isRunning == true || hasTime(until: history.isSettled ? Self.times.least : Self.times.most) {
            guard load?.isRunning == true || history.looks.count < 2 || history.looks.contains(where: \.look.isReached)
            else { break }
            look()
        }
        return HealthReport(
            product: history.last.version ?? inspector.rules.product, addresses: trial.connect, history: history,
            findings: findings(in: history) + (load?.findings ?? []))
    }

    private func findings(in history: MemberHistory) -> [HealthFinding] {
        let look = history.last
        return HealthFinding.all(in: history, inspector.rules) + (look.isReached ? inspector.findings(on: look) : [])
    }

    private func startLoad(on look: ClusterLook, after findings: [HealthFinding], until end: UInt64) -> LightLoad {
        if let obstacle = findings.first(where: { $0.level == .failure || !look.isReached }) {
            return LightLoad(HealthFinding.withoutLoad("no load was sent, because at the start \(obstacle.found)"))
        }
        let unfit = look.members.filter { $0.state != .up || $0.trouble != nil }.compactMap(\.given)
        let addresses = unfit.count < trial.connect.count ? trial.connect.filter { !unfit.contains($0) } : trial.connect
        var variant = variant
        for option in inspector.loadOptions.map({ $0.split(separator: "=", maxSplits: 1).map(String.init) })
        where variant.options[option[0]] == nil {
            variant.options.values.append((option[0], option[1]))
        }
        // Users that pause make at most 100 operations a second, and fewer on servers that are slow.
        let clients = max(4, min(addresses.count, 16))
        let own: [(field: TrialSetting, values: [String])] = [
            (.systems, ["\(variant)"]), (.connect, addresses), (.clients, ["\(clients)"]),
            (.think, ["\(10 * clients)ms"]),
            (.keyPrefix, trial.workload.keyPrefix.map { [$0] } ?? []),
        ]
        return LightLoad(environment, until: end, inspector.rules) { [catalogue] environment in
            let plan = try Plan([try Scenario(flags: own + Self.load)], catalogue: catalogue, servers: .none)
            return try catalogue.perform(plan.trials[0], in: environment)
        }
    }
}

/// A trial on a thread of its own, and its findings.
private final class LightLoad: Sendable {
    private let outcome = Mutex<[HealthFinding]?>(nil)
    /// The warnings that belong to no record.
    private let notes = Mutex<[String]>([])

    init(_ findings: [HealthFinding]) { outcome.withLock { $0 = findings } }

    /// - Parameter end: when the trial is stopped, if it hasn't ended.
    init(
        _ outer: TrialEnvironment, until end: UInt64, _ rules: HealthRules,
        trial: @escaping @Sendable (TrialEnvironment) throws -> TrialRecord?
    ) {
        var environment = outer
        environment.note = { [self] note in notes.withLock { $0.append(note) } }
        let stop = Interruption(following: outer.interruption)
        environment.interruption = stop
        let queue = DispatchQueue(label: "coordbench.health")
        DispatchQueue.global().asyncAfter(deadline: DispatchTime(uptimeNanoseconds: end)) { stop.request() }
        queue.async { [self, environment] in
            var (findings, warnings) = (HealthFinding.withoutLoad("the load didn't begin in time"), [String]())
            do {
                if let record = try trial(environment) {
                    (findings, warnings) = (HealthFinding.all(in: record, rules), record.warnings)
                }
            } catch {
                findings = HealthFinding.withoutLoad(after: error)
            }
            // Each warning of data that is left has the command that removes it.
            let left = (warnings + notes.withLock { $0 }).first { $0.contains("coordbench clean ") }
            outcome.withLock {
                $0 =
                    findings
                    + (left.map {
                        [HealthFinding(.warning, .cleanup, $0, advice: "Run that once the servers take writes.")]
                    } ?? [])
            }
        }
    }

    var isRunning: Bool { outcome.withLock { $0 == nil } }
    var findings: [HealthFinding] { outcome.withLock { $0 ?? [] } }
}
