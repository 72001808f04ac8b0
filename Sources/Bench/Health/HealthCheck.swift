import Deployments
import Dispatch
import InputFiles
import LoadGeneration
import LoopbackRuntime
import Measurement
import ProtocolKit
import Records
import Synchronization
import UserText

/// The examination of running servers: it looks at their members again and again, beside a light load.
package struct HealthCheck {
    /// The times from the start until which members are looked at, at least and at most, and at which the load is stopped.
    private static let times = (least: UInt64.seconds(5), most: UInt64.seconds(10), load: UInt64.seconds(18))
    /// The least time between the first findings and the last, which tells a lasting state from a passing one.
    private static let shortestWatch = UInt64.seconds(3)
    /// The time from the start within which an idle member must give a sign of life.
    private static let longestSilence = UInt64.seconds(13)
    private static let pauseMilliseconds = 250
    private static let load: [(field: TrialSetting, values: [String])] = [
        (.inFlight, ["1"]), (.keyCount, ["8"]), (.valueSize, ["64"]),
        (.warmUp, ["0s"]), (.duration, ["5s"]), (.timeout, ["2s"]),
    ]

    /// Runs a trial with these flags. The last argument gets the warnings that belong to no record.
    package typealias Load =
        @Sendable ([(field: TrialSetting, values: [String])], Interruption, @escaping @Sendable (String) -> Void) throws
        -> TrialRecord?

    private let trial: PlannedTrial
    private let interruption: Interruption
    private let inspector: any Inspector
    /// The system that makes the load, with the user's options.
    private let variant: Variant
    private let runLoad: Load

    /// Prepares to reach the servers of a trial, whose load doesn't matter.
    ///
    /// - Parameter system: the system whose driver reaches them; nil if there is none.
    package init(_ request: DeploymentRequest, of system: (any SweepableSystem)?, load: @escaping Load) throws {
        trial = request.plan
        guard trial.systemFile == nil, let system, let inspectable = system as? any InspectableSystem else {
            throw ScenarioError("the servers of \(trial.variant) can't be examined", at: .commandLine("--connect"))
        }
        interruption = request.interruption
        inspector = try inspectable.inspector(request)
        variant = Variant(system: system.name, options: trial.system?.options ?? VariantOptions())
        runLoad = load
    }

    /// See ``Inspector/delays()``.
    package func delays() throws -> ClusterDelays { try inspector.delays() }

    /// - Parameters:
    ///   - writes: whether there is a load.
    ///   - hashes: whether even a large store is hashed.
    package func run(writes: Bool, hashes: Bool) throws -> HealthReport {
        if hashes { try inspector.allowFullHash() }
        let start = MonotonicClock.now()
        var history = MemberHistory(inspector.look(), at: start)
        if let other = inspector.otherSystem {
            throw ScenarioError(
                "the servers of \(Printable.line(String(other.prefix(60)))) can't be examined; use run --connect",
                at: .commandLine("--connect"))
        }
        func look() {
            Pause.milliseconds(Self.pauseMilliseconds)
            let time = MonotonicClock.now()
            history.add(inspector.look(), at: time)
        }
        func hasTime(until limit: UInt64) -> Bool {
            !interruption.isRequested && MonotonicClock.now() < start + limit
        }
        // An election may be under way.
        while !history.last.isServing || history.isInDispute, history.last.isReached, hasTime(until: Self.times.least) {
            look()
        }
        let first = findings(in: history)
        let least = max(Self.times.least, min(Self.times.load, MonotonicClock.now() - start + Self.shortestWatch))
        let load = writes ? startLoad(in: history, after: first, until: start + Self.times.load) : nil
        var end: UInt64 {
            if history.isInDispute { return Self.times.load }
            if history.last.awaitsSignOfLife { return max(least, Self.longestSilence) }
            return history.isSettled ? least : max(least, Self.times.most)
        }
        while load?.isRunning == true || hasTime(until: end) {
            guard load?.isRunning == true || history.looks.count < 2 || history.looks.contains(where: \.look.isReached)
            else { break }
            look()
        }
        var all = history.conclusion(first: first, last: findings(in: history), load: load?.findings ?? [])
        if hashes, history.last.holders > 1, !all.contains(where: { $0.subject == .data && $0.level != .unknown }) {
            all.append(HealthFinding(.unknown, .members, "their hashes couldn't all be compared"))
        }
        return HealthReport(
            product: history.last.version ?? inspector.rules.product, addresses: trial.connect, history: history,
            findings: all, notExamined: unexamined(in: history, writes: writes))
    }

    private func findings(in history: MemberHistory) -> [HealthFinding] {
        let look = history.last
        return HealthFinding.all(in: history, inspector.rules, addresses: trial.connect.count)
            + (look.isReached ? inspector.findings(on: look) : [])
    }

    private func unexamined(in history: MemberHistory, writes: Bool) -> [String] {
        let look = history.last
        guard look.isReached else { return [] }
        var all = inspector.unexamined(in: look)
        if !writes { all.insert("real writes and their answers", at: 0) }
        if look.holders > 1, !history.data.hasDigests { all.append("whether the copies of the data are equal") }
        if look.holders > 1, !look.certificateEnds.isEmpty { all.append("the certificates between members") }
        return all + ["free disk space"]
    }

    private func startLoad(in history: MemberHistory, after findings: [HealthFinding], until end: UInt64) -> LightLoad {
        let look = history.last
        if !history.disagreements.isEmpty || history.data.isSuspect {
            return LightLoad(HealthFinding.withoutLoad("no load was sent, because the members disagreed"))
        }
        if let obstacle = findings.first(where: { ($0.level == .failure && $0.passingState == nil) || !look.isReached })
        {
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
        return LightLoad(interruption, until: end, inspector.rules) { [runLoad] in try runLoad(own + Self.load, $0, $1)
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
        _ outer: Interruption, until end: UInt64, _ rules: HealthRules,
        trial: @escaping @Sendable (Interruption, @escaping @Sendable (String) -> Void) throws -> TrialRecord?
    ) {
        let stop = Interruption(following: outer)
        let queue = DispatchQueue(label: "coordbench.health")
        DispatchQueue.global().asyncAfter(deadline: DispatchTime(uptimeNanoseconds: end)) { stop.request() }
        queue.async { [self] in
            var (findings, warnings) = (HealthFinding.withoutLoad("the load didn't begin in time"), [String]())
            do {
                if let record = try trial(stop, { note in self.notes.withLock { $0.append(note) } }) {
                    (findings, warnings) = (HealthFinding.all(in: record, rules), record.warnings)
                }
            } catch {
                findings = HealthFinding.withoutLoad(after: error, rules)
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
