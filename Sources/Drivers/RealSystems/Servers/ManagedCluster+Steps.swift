import Deployments
import Glibc
import LoopbackRuntime
import Records
import SystemFiles

// The steps of a system file around the start of its nodes.
extension ManagedCluster {
    private func newPatience() -> Patience { Patience(nanoseconds: startNanoseconds, isCancelled: isCancelled) }

    private var timeLimit: String { "within \(Quantity.describe(nanoseconds: startNanoseconds)) (start-timeout)" }

    func startCluster(_ own: Range<Int>) throws {
        let patience = newPatience()
        for member in own { try setUp(member, patience) }
        for member in own {
            try start(member, bootstraps: member == 0)
            guard steps.isInTurn else { continue }
            try awaitPort(of: member, patience)
            // A node may become ready only through the cluster's set-up.
            if steps.clusterSetup == nil { try insist(on: steps.ready, called: "ready", at: member, patience) }
        }
        for member in own where steps.clusterSetup != nil { try awaitPort(of: member, patience) }
        try insist(on: steps.clusterSetup, called: "cluster-setup", at: 0, patience)
        for member in own { try insist(on: steps.ready, called: "ready", at: member, patience) }
    }

    func restart(_ member: Int) throws {
        try setUp(member, newPatience())
        beginLedger(of: member)
        try start(member)
    }

    /// Says which member fails the user's test of readiness although all run; nil if none does.
    func awaitReadiness(of own: [Int]) -> String? {
        guard members.with({ $0.allSatisfy { !$0.groups.isEmpty } }) else { return nil }
        let patience = newPatience()
        for member in own {
            do {
                try insist(on: steps.ready, called: "ready", at: member, patience)
            } catch {
                // A node's death and an interruption have reasons of their own.
                guard incidents().isEmpty, !isCancelled() else { return nil }
                return "after the restarts, 'ready' didn't succeed at node \(member) \(timeLimit)"
            }
        }
        return nil
    }

    private func setUp(_ member: Int, _ patience: Patience) throws {
        guard let command = steps.setup, members.with({ $0[member].isNew }) else { return }
        let (status, output) = try run(step: command, at: member, patience)
        guard status == 0 else {
            let end = status.map { "ended \(ProcessGroup.words(of: $0))" } ?? "didn't end \(timeLimit)"
            throw DeploymentError("the setup of \(name) node \(member) \(end)\n  \(output)")
        }
        members.with { $0[member].isNew = false }
    }

    private func awaitPort(of member: Int, _ patience: Patience) throws {
        while witness(of: member)?.isOpen == false {
            try requireRunning()
            guard !patience.isOver else {
                throw DeploymentError(describe(member, "didn't listen at port \(layout.ports[member][0]) \(timeLimit)"))
            }
            Pause.milliseconds(20)
        }
    }

    /// Repeats a command until it succeeds.
    private func insist(on command: String?, called key: String, at member: Int, _ patience: Patience) throws {
        guard let command else { return }
        var trouble: String?
        repeat {
            let (status, output) = try run(step: command, at: member, patience)
            guard status != 0 else { return }
            // The time limit may cut the last attempt short, so an earlier one says more.
            trouble =
                status.map { "ended \(ProcessGroup.words(of: $0)); \(output)" } ?? trouble ?? "didn't end; \(output)"
            Pause.milliseconds(200)
            try requireRunning()
        } while !patience.isOver
        let hint =
            hosts == nil ? "" : "\n  on hosts, a command reaches its node's ports and files, but not its processes"
        throw DeploymentError(
            describe(member, "wasn't ready \(timeLimit), because '\(key)' didn't succeed")
                + "\n  the command under \(key): \(trouble ?? "")" + hint)
    }

    private func requireRunning() throws {
        guard let incident = incidents().first else { return }
        throw DeploymentError(describe(incident.node, "isn't running: \(incident.end ?? "")"))
    }

    /// Runs a command on a member's host, under `set -e`, and ends all that it has left running.
    ///
    /// - Returns: its status, which is nil if the time ran out, and its output in words.
    private func run(step command: String, at member: Int, _ patience: Patience) throws -> (
        status: Int32?, output: String
    ) {
        guard let place = members.with({ $0[member].launch?.place }) else {
            preconditionFailure("only a system file has steps")
        }
        let log = "\(folder)/\(member).step.log"
        unlink(log)
        let variables = variables(of: member, given: place.variables)
        let host = hosts?.entry(to: member, naming: [command, place.folder] + variables.values) ?? []
        let group = try ProcessGroup(
            "set -e; " + command, in: place.folder, output: log, environment: variables, host: host)
        defer { group.end(withinNanoseconds: 0) }
        while group.status == nil, !patience.isOver { Pause.milliseconds(5) }
        let status = group.status
        let lines = ProcessGroup.lastLines(of: log, command: command)
        return (status, lines.isEmpty ? "it printed nothing" : "it printed:\n\(lines)")
    }
}
