import Records
import ProtocolKit

extension LoadSession {
    /// The errors that servers have answered with, and the reasons why connections failed.
    var serverErrors: [ServerErrorRecord] {
        clientErrors.entries.map { entry in
            let isNamed = plan.connect.indices.contains(entry.server)
            return ServerErrorRecord(
                server: isNamed ? plan.connect[entry.server] : "node \(entry.server)", text: entry.text,
                count: entry.count)
        }
    }

    /// The failure of the prologue, with what the servers have said.
    func explained(_ failure: ScriptRunner.Failure) -> TrialError {
        var said = serverErrors.prefix(3).map(\.description)
        if said.isEmpty, failure.error == .timedOut { said = ["the server takes connections and doesn't answer"] }
        let cause = ([failure.error.name] + said).joined(separator: "; ")
        return .preparationFailed(operation: failure.place + 1, of: failure.count, error: cause)
    }

    /// A warning for each setting that didn't have the effect that it asks for, once the load has ended.
    var unmetSettings: [String] {
        var warnings: [String] = []
        if let wanted = plan.requests, issued < wanted {
            warnings.append("the window ended after \(issued) of \(wanted) requests; raise --duration to measure all")
        }
        let unused = unusedServers.filter(plan.connect.indices.contains).map { plan.connect[$0] }
        if !unused.isEmpty {
            warnings.append(
                "\(unused.joined(separator: ", ")) got no load: the addresses of --connect are the nodes of one "
                    + "system, and its clients needed only the others")
        }
        if plan.isDurabilityUnknown == true, plan.durability != .memory {
            warnings.append(
                "--durability has no effect: it can't be set on servers that run elsewhere, nor checked here")
        }
        return warnings
    }
}
