import Workload

// Other code asks for a trait, and not for the kind of system.
extension PlannedTrial.Subject {
    /// How it runs, in a word.
    var runtimeName: String { startsNodes ? "sockets" : rawValue }

    /// Whether systems of this kind take a setting.
    package func takes(_ setting: TrialSetting) -> Bool { setting.appliesTo(self) }

    /// Whether the trial starts the servers, and so decides on their number, their durability and their faults.
    package var startsNodes: Bool { self == .cluster }
    /// Whether the servers run already, and may hold the data of others.
    package var sharesServers: Bool { self == .external }
    /// Whether clients ask servers over sockets.
    package var hasConnections: Bool { startsNodes || sharesServers }
    /// Whether users make a load. Otherwise a function is timed.
    package var hasUsers: Bool { self != .function }
    /// Whether the users are threads of this process.
    package var hasThreads: Bool { self == .threads }
}

extension PlannedTrial {
    /// Whether its clients are threads of this process. A function that is timed on one thread has no clients.
    package var runsThreads: Bool { subject.hasThreads || (!subject.hasUsers && clients > 1) }

    /// Notes the settings that the trial's service declares to have no effect.
    package mutating func ignore(_ settings: [TrialSetting]) {
        let declared = settings.filter(subject.takes)
        ignoredSettings = nil
        if declared != usuallyIgnored.filter(subject.takes) { ignoredSettings = declared.map(\.name) }
    }

    func ignores(_ setting: TrialSetting) -> Bool {
        if setting == .transaction { return !transactionKinds.contains(where: \.takesShape) }
        if setting == .drillEvidence { return !hasCommands }
        if setting == .repeatDrill { return !(isDrill && isFromFile && family == .locks) }
        return ignoredSettings?.contains(setting.name) ?? usuallyIgnored.contains(setting)
    }

    /// The kinds of transaction in the load; empty for the loads of other services.
    package var transactionKinds: [TransactionKind] { workload.mix.kinds.compactMap(TransactionKind.init) }

}
