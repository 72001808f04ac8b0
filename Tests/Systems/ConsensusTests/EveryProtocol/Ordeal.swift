import Foundation
import ProtocolKit
import Simulation
import Testing
import Workload

/// A fault profile that exposes some of a protocol's planted faults.
///
/// The correct protocol passes it with the same seeds.
struct Ordeal: Sendable, CustomTestStringConvertible {
    /// Adjusts the default chaos options; the rates that it sets apply to every seed.
    typealias Strike = @Sendable (_ options: inout SimulationOptions, _ rates: inout FaultRates) -> Void

    let testDescription: String
    private let system: SimulatedSystem
    private let variant: String
    private let seeds: ClosedRange<UInt64>
    private let strike: Strike

    /// - Parameter seeds: a few that catch each of the faults.
    init<System: ClusterSystem>(
        _ name: String, _ system: System.Type, _ variant: String, seeds: ClosedRange<UInt64>,
        _ strike: @escaping Strike
    ) {
        testDescription = "\(variant), \(name)"
        self.system = SimulatedSystem(system)
        self.variant = variant
        self.seeds = seeds
        self.strike = strike
    }

    /// Faults of every kind in every seed, the whole cluster losing power often, and disks slow enough that a crash
    /// finds something unsynced.
    static func harsh<System: ClusterSystem>(
        _ system: System.Type, _ variant: String, nodes: Int = 3, seeds: ClosedRange<UInt64>,
        _ change: @escaping @Sendable (inout SimulationOptions) -> Void = { _ in }
    ) -> Ordeal {
        Ordeal("harsh on \(nodes) nodes", system, variant, seeds: seeds) { options, rates in
            options.variesBySeed = true
            options.nodes = nodes
            options.disk.maximumSyncNanoseconds = .milliseconds(40)
            rates = .chaos
            rates[.blackout] = .every(400, lasting: 5...100)
            change(&options)
        }
    }

    /// The options of a run, with an optional planted fault.
    private func options(_ fault: String? = nil) throws -> SimulationOptions {
        var options = SimulationOptions.chaos(for: system)
        options.variesBySeed = false
        options.variant = try Variant(parsing: variant).options
        options.mutation = fault
        var rates = FaultRates()
        strike(&options, &rates)
        if rates != FaultRates() { options.faults = .random(rates, swarm: false) }
        return options
    }

    /// Expects the planted fault to violate one of `properties`, or any property if the list is empty.
    func expectCatch(of fault: String, by properties: [String]) throws {
        // Run the seeds sequentially so that the first failure is deterministic.
        let summary = try SimulationCampaign.run(
            system, seeds: seeds, options: options(fault), workers: 1, stopsAtFailure: true)
        let failure = try #require(summary.failures.first)
        #expect(
            properties.isEmpty || failure.brokenProperty.map(properties.contains) == true, "\(failure.outcome)")
    }

    /// Expects all seeds to pass without a planted fault.
    func expectPass() throws {
        let summary = try SimulationCampaign.run(system, seeds: seeds, options: options())
        #expect(summary.passed == seeds.count, summary.explanation)
    }
}

/// The seeds of a simulation: as many as `COORDBENCH_SEEDS` says, or the usual few.
func seedRange(_ usual: UInt64) -> ClosedRange<UInt64> {
    1...(ProcessInfo.processInfo.environment["COORDBENCH_SEEDS"].flatMap(UInt64.init) ?? usual)
}

extension SimulationCampaign.Summary {
    /// The first runs that didn't pass.
    var explanation: Comment { "\((failures + unknown).prefix(3).map { "seed \($0.seed): \($0.outcome)" })" }
}

extension FaultRates.Rate {
    /// Creates a rate from the mean time between faults and their duration, in milliseconds.
    static func every(_ interval: UInt64, lasting duration: ClosedRange<UInt64> = 0...0) -> FaultRates.Rate {
        FaultRates.Rate(
            every: .milliseconds(interval),
            lasting: .milliseconds(duration.lowerBound)...(.milliseconds(duration.upperBound)))
    }
}

extension SimulationOptions {
    /// Messages between nodes take so long that elections overlap.
    mutating func slowNetwork() {
        network.delay = .exponential(minimum: .microseconds(50), mean: .milliseconds(3), maximum: .milliseconds(30))
    }

    /// Uses many read-heavy clients with short timeouts, so that some stay with an old leader and some find the new
    /// one.
    mutating func askOften(clients count: Int = 8, reads share: Int = 90) {
        clients = count
        usersPerClient = 1
        operations = 1_000
        operationTimeoutNanoseconds = .milliseconds(60)
        thinkNanoseconds = .milliseconds(8)
        workload.keyCount = 2
        workload.mix = .of("get=\(share),put=\(100 - share)")
    }
}

extension OperationMix {
    /// Parses a mix that is known to be valid.
    static func of(_ text: String) -> OperationMix {
        guard let mix = try? OperationMix(parsing: text) else { preconditionFailure("\(text) is not a valid mix") }
        return mix
    }
}
