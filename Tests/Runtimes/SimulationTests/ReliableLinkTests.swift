import ProtocolKit
import Simulation
import Testing
import Tier

@Suite("Reliable links")
struct ReliableLinkTests {
    private func options(layer: String = "on") -> SimulationOptions {
        var options = SimulationOptions.chaos(for: CourierSystem.self)
        options.operations = 150
        options.variant = VariantOptions([("layer", layer)])
        return options
    }

    @Test(
        "the layer delivers everything once and in order, whatever links and nodes go through", .slow,
        arguments: [2, 3])
    func layer(nodes: Int) throws {
        var options = options()
        options.nodes = nodes
        let summary = try SimulationCampaign.run(CourierSystem.self, seeds: 1...60, options: options)
        #expect(summary.passed == 60, "\(summary.failures.first.map { "\($0.seed) \($0.outcome)" } ?? "")")
        let coverage = summary.coverage
        #expect(coverage.convergences == 60)
        #expect(coverage.messagesDropped > 100)
        #expect(coverage.messagesDuplicated > 100)
        #expect(coverage.messagesReordered > 100)
        #expect(coverage.linksBroken > 100)
        #expect(coverage.restarts > 60)
        #expect(coverage.linkMessages > 1_000)
    }

    @Test(
        "a layer that leaves out a rule is caught",
        arguments: [("never-repeat", ["liveness", "convergence"]), ("take-twice", ["halt"])])
    func planted(mutation: String, properties: [String]) throws {
        var options = options()
        options.mutation = mutation
        let summary = try SimulationCampaign.run(
            CourierSystem.self, seeds: 1...20, options: options, stopsAtFailure: true)
        let property = try #require(summary.failures.first?.brokenProperty)
        #expect(properties.contains(property), "\(property)")
    }

    @Test("if a system assumes reliable links and no crashes, messages are only delayed and no node crashes")
    func network() throws {
        let summary = try SimulationCampaign.run(
            CourierSystem.self, seeds: 1...40, options: options(layer: "off"))
        #expect(summary.passed == 40, "\(summary.failures.first.map { "\($0.seed) \($0.outcome)" } ?? "")")
        let coverage = summary.coverage
        #expect(coverage.partitions > 20)
        #expect(coverage.messagesStalled > 20)
        #expect(coverage.messagesDropped == 0)
        #expect(coverage.messagesDuplicated == 0)
        #expect(coverage.messagesReordered == 0)
        #expect(coverage.crashes == 0)
    }

    @Test("a scripted fault is injected even if the system doesn't tolerate it")
    func told() throws {
        var options = SimulationOptions(for: CourierSystem.self)
        options.variant = VariantOptions([("layer", "off")])
        options.faults = .script([ScheduledFault(at: 0, .loss(0.2))])
        let result = try Simulation(CourierSystem.self, options: options).run()
        #expect(result.outcome.isViolated)
        #expect(result.coverage.messagesDropped > 0)
    }
}
