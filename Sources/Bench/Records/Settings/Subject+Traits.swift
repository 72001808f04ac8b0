import Workload

extension PlannedTrial.Subject {
    /// What tells the kinds of system apart. Other code asks for a trait, and not for the kind.
    private struct Traits {
        var runtime: String
        var settings: Set<TrialSetting>
    }

    private static let table: [Self: Traits] = {
        let any: Set<TrialSetting> = [.systems, .mix, .keyCount, .duration, .judge, .seed, .repetitions, .group]
        let users = any.union([.population, .clients, .think, .arrival, .keys, .valueSize, .hold, .warmUp, .requests])
        let sockets = users.union([
            .durability, .inFlight, .threads, .rate, .shape, .lease, .transaction, .timeout, .retry, .findMax,
            .findMaxTolerance,
        ])
        return [
            .cluster: Traits(
                runtime: "sockets",
                settings: sockets.union([.nodes, .isolation, .faults, .runtime] + TrialSetting.ofSurroundings)),
            .external: Traits(runtime: "external", settings: sockets.union([.connect, .keyPrefix])),
            .threads: Traits(runtime: "threads", settings: users),
            .function: Traits(runtime: "function", settings: any.union([.nodes])),
        ]
    }()

    /// How it runs, in a word.
    var runtimeName: String { Self.table[self]?.runtime ?? rawValue }

    /// Whether systems of this kind take a setting.
    package func takes(_ setting: TrialSetting) -> Bool { Self.table[self]?.settings.contains(setting) == true }

    /// Whether the trial starts the servers, and so decides on their number, their durability and their faults.
    package var startsNodes: Bool { takes(.faults) }
    /// Whether the servers run already, and may hold the data of others.
    package var sharesServers: Bool { takes(.connect) }
    /// Whether clients ask servers over sockets.
    package var hasConnections: Bool { takes(.inFlight) }
    /// Whether users make a load. Otherwise a function is timed.
    package var hasUsers: Bool { takes(.clients) }
    /// Whether the users are threads of this process.
    package var hasThreads: Bool { hasUsers && !hasConnections }
}

extension PlannedTrial {
    /// Notes the settings that the trial's service declares to have no effect.
    package mutating func ignore(_ settings: [TrialSetting]) {
        let declared = settings.filter(subject.takes)
        ignoredSettings = nil
        if declared != usuallyIgnored.filter(subject.takes) { ignoredSettings = declared.map(\.rawValue) }
    }

    func ignores(_ setting: TrialSetting) -> Bool {
        if setting == .transaction { return !transactionKinds.contains(where: \.takesShape) }
        return ignoredSettings?.contains(setting.rawValue) ?? usuallyIgnored.contains(setting)
    }

    /// The kinds of transaction in the load; empty for the loads of other services.
    package var transactionKinds: [TransactionKind] { workload.mix.kinds.compactMap(TransactionKind.init) }

}
