import Harness
import Records

/// The servers that a command without a load of its own is to reach.
struct RunningServers {
    /// A trial on them, whose load doesn't matter.
    let trial: PlannedTrial
    let passwords: ServerPasswords

    /// - Parameter connect: the values of `--connect`, as they were typed.
    init(system: String?, connect: [String], keyPrefix: String?) throws {
        var passwords = ServerPasswords.ofEnvironment
        let systems = system.map { [$0] } ?? []
        let addresses = passwords.take(fromFlags: connect, for: systems)?.flatMap(\.self) ?? connect
        let flags: [(field: TrialSetting, values: [String])] = [
            (.systems, systems), (.connect, addresses), (.keyPrefix, keyPrefix.map { [$0] } ?? []),
        ]
        trial = try Plan([try Scenario(flags: flags)], catalogue: .offered, servers: .none).trials[0]
        self.passwords = passwords
    }
}
