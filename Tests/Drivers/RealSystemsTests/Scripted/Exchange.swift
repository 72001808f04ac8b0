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
        let system = try System(VariantOptions(), for: System.descriptor)
        try system.requireLibraries()
        let scenario = try Scenario(flags: [(.systems, [System.descriptor.name])])
        var plan = try Plan([scenario], catalogue: SystemCatalogue([CatalogueEntry(OutsideEntry(System.self))])).trials[
            0]
        plan.workload.keyPrefix = "t"
        let server = try ScriptedServer(handshake + steps)
        let servers = makeServers(Endpoint(address: server.address, host: server.address.host), plan)
        let control = try Control(names: ["the script"]) { false }
        let result = control.askEach([0], within: .seconds(30)) { (_, seat, call: Call<KeyValueResponse>) in
            let settings = DriverSettings(loop: seat.hub.loop, addresses: [server.address])
            system.makeClients([seat], of: servers, settings)[0](command, call)
        }[0]
        switch result {
        case .success(let response): #expect(outcome == .answered(response))
        case .failure(let failure): #expect(outcome == (failure.isUnknown ? .unknown : .notDone), "\(failure.text)")
        }
        #expect(server.unmetExpectations == 0)
    }
}
