import Records

extension SystemCatalogue {
    /// Adds a system that other people wrote.
    @inlinable
    public mutating func add<System: OutsideSystem>(_ system: System.Type) { add(system, load: LoadEntry(system)) }

    @usableFromInline
    mutating func add(_ system: any OutsideSystem.Type, load: LoadEntry) {
        add(CatalogueEntry(OutsideEntry(system.descriptor, isStarted: !system.durabilities.isEmpty, load: load)))
    }

    /// Throws if a program is missing that a trial has to start.
    package func checkPrograms(of trial: PlannedTrial) throws { try started(by: trial)?.checkPrograms(for: trial) }

    /// The notes for the user before the trials' servers are started.
    package func startNotes(of trials: [PlannedTrial]) throws -> [String] {
        try trials.compactMap { try started(by: $0)?.startNote }.uniqued()
    }

    /// The outside system whose servers a trial starts, if any.
    private func started(by trial: PlannedTrial) throws -> (any ConfiguredSystem)? {
        try trial.subject.startsNodes ? resolve(trial).outside : nil
    }
}

extension CatalogueEntry {
    package init(_ entry: OutsideEntry) {
        self.init(
            entry.descriptor, subject: entry.isStarted ? .cluster : .external, aliases: entry.aliases,
            client: entry.load)
    }
}
