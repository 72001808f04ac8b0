import LoopbackRuntime
import Records
import ProtocolKit

extension LoadSession {
    /// The errors that servers have answered with, and the reasons why connections failed.
    var serverErrors: [ServerErrorRecord] {
        let own = records(of: driver.errors)
        guard let rivals else { return own }
        return ServerErrorRecord.joined(own + records(of: rivals.driver.errors))
    }

    func refusedConnections(of node: Int) -> UInt64 {
        let own = driver.errors.entries.filter { $0.server == node && ServerErrorRecord.isClosedPort($0.text) }
        return own.reduce(0) { $0 + $1.count }
    }

    func name(ofServer node: Int) -> String {
        plan.connect.indices.contains(node) ? plan.connect[node] : "node \(node)"
    }

    private func records(of errors: ServerErrors) -> [ServerErrorRecord] {
        errors.entries.map { entry in
            ServerErrorRecord(
                server: name(ofServer: entry.server), text: KnownSecrets.masked(entry.text), count: entry.count)
        }
    }

    /// The failure of the prologue, with what the servers have said.
    func explained(_ failure: ScriptRunner.Failure) -> TrialError {
        var said = serverErrors.prefix(3).map(\.description)
        if said.isEmpty, failure.error == .timedOut {
            said = ["the server takes connections and doesn't answer within --timeout"]
        }
        let cause = ([failure.error.name] + said).joined(separator: "; ")
        return .preparationFailed(operation: failure.place + 1, of: failure.count, error: cause)
    }
}
