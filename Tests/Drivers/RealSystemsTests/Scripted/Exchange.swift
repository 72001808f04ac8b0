import ByteCoding
import Harness
import KeyValue
import LoopbackRuntime
import ProtocolKit
import Testing

@testable import RealSystems

/// One operation of a driver against a script, and what the history must record for it.
struct Exchange: Sendable, CustomTestStringConvertible {
    enum Outcome: Sendable, Equatable {
        case answered(KeyValueResponse)
        case notDone
        case unknown
    }

    static let key: Bytes = "tk1"
    static let get = KeyValueCommand.get(key: key)
    static let put = KeyValueCommand.put(key: key, value: "new")
    static let swap = KeyValueCommand.compareAndSet(key: key, expected: "old", value: "new")

    let testDescription: String
    let command: KeyValueCommand
    let steps: [ScriptedServer.Step]
    let outcome: Outcome

    init(_ title: String, _ command: KeyValueCommand, _ steps: [ScriptedServer.Step], _ outcome: Outcome) {
        testDescription = title
        self.command = command
        self.steps = steps
        self.outcome = outcome
    }

    /// Sends the operation through a client of the system, after the steps of a handshake.
    func check<System: RealSystem>(
        _: System.Type, after handshake: [ScriptedServer.Step] = [],
        servers makeServers: (Endpoint, PlannedTrial) -> System.Program.Servers
    ) throws where System.ProvidedService == KeyValueService {
        switch try System.perform(command, against: handshake + steps, servers: makeServers) {
        case .success(let response): #expect(outcome == .answered(response))
        case .failure(let failure): #expect(outcome == (failure.isUnknown ? .unknown : .notDone), "\(failure.text)")
        }
    }
}

extension RealSystem {
    /// Sends one operation through a client, which must meet all expectations of the script.
    static func perform(
        _ operation: ProvidedService.Operation, against steps: [ScriptedServer.Step],
        servers makeServers: (Endpoint, PlannedTrial) -> Program.Servers
    ) throws -> Result<ProvidedService.Result, Failure> {
        let system = try Self(VariantOptions(), for: descriptor)
        try system.requireLibraries()
        let scenario = try Scenario(flags: [(.systems, [descriptor.name])])
        let catalogue = SystemCatalogue([CatalogueEntry(OutsideEntry(Self.self))])
        var plan = try Plan([scenario], catalogue: catalogue).trials[0]
        plan.workload.keyPrefix = "t"
        let server = try ScriptedServer(steps)
        let servers = makeServers(Endpoint(address: server.address, host: server.address.host), plan)
        let control = try Control(names: ["the script"]) { false }
        let results = control.askEach([0], within: .seconds(30)) { (_, seat, call: Call<ProvidedService.Result>) in
            let settings = DriverSettings(loop: seat.hub.loop, addresses: [server.address])
            system.makeClients([seat], of: servers, settings)[0](operation, call)
        }
        #expect(server.unmetExpectations == 0)
        return results[0]
    }
}

/// An outcome in a word, as a history records it.
func ending<Answer>(of result: Result<Answer, Failure>) -> String {
    guard case .failure(let failure) = result else { return "answered" }
    return failure.isUnknown ? "unknown" : "not done"
}
