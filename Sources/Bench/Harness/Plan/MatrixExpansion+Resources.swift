import InputFiles
import Measurement
import ProtocolKit
import Records
import Workload

extension MatrixExpansion {
    /// The memory that is free when planning begins.
    private static let freeBytes = FreeMemory.bytes().map { Double($0) } ?? .infinity
    /// The open files that a trial needs besides its clients' connections.
    private static let ownFiles = 32

    /// Refuses a trial that this machine certainly has too little memory or too few open files for.
    func checkResources(_ trial: PlannedTrial, _ one: TrialMatrix, _ entry: CatalogueEntry) throws(ScenarioError) {
        guard entry.cluster == nil || trial.runsInSimulator || trial.nodes <= ClusterEntry.mostNodesOnSockets else {
            throw ScenarioError(
                "at most \(ClusterEntry.mostNodesOnSockets) nodes run on sockets; add --runtime simulator",
                at: one.place(of: .nodes) ?? matrix.place)
        }
        if !trial.subject.hasUsers { try checkRoomForKeys(trial, at: one.place(of: .keyCount) ?? matrix.place) }
        guard trial.subject.hasConnections else { return }
        let files = trial.runsInSimulator ? 0 : trial.clients * (trial.isolation == .shared ? 2 : 1) + Self.ownFiles
        guard files <= OpenFiles.limit else {
            throw ScenarioError(
                "\(trial.clients) clients need \(files) open files, and the limit is \(OpenFiles.limit); raise it with "
                    + "'ulimit -Hn', or take fewer clients", at: one.place(of: .clients) ?? matrix.place)
        }
        try checkLinks(trial, entry, besides: files, at: one.place(of: .nodes) ?? matrix.place)
        guard TrialSetting.valueSize.matters(to: trial) else { return }
        let place = one.place(of: .valueSize) ?? one.place(of: .keyCount) ?? matrix.place
        if trial.leastBytes > Self.freeBytes {
            throw ScenarioError(
                "\(trial.workload.keyCount) keys of \(Quantity.describe(bytes: trial.meanValueBytes)) need at least "
                    + "\(Quantity.describe(bytes: trial.leastBytes)) of memory here, and "
                    + "\(Quantity.describe(bytes: Self.freeBytes)) are free; lower value-size, key-count or clients",
                at: place)
        }
        let largest = trial.subject.startsNodes ? entry.cluster?.system.largestValueBytes : nil
        if let limit = largest, trial.valueBytes.upperBound > limit {
            throw ScenarioError(
                "\(trial.variant) takes values of at most \(Quantity.describe(bytes: Double(limit)))", at: place)
        }
    }

    /// A placement keeps each key's hash, and its node before and after each change.
    private func checkRoomForKeys(_ trial: PlannedTrial, at place: ScenarioPlace) throws(ScenarioError) {
        let bytes = 40 * Double(trial.workload.keyCount)
        guard bytes > Self.freeBytes else { return }
        throw ScenarioError(
            "placing \(trial.workload.keyCount) keys needs about \(Quantity.describe(bytes: bytes)) of memory, and "
                + "\(Quantity.describe(bytes: Self.freeBytes)) are free; lower key-count", at: place)
    }

    /// Refuses a trial whose links, which are made under load, may exceed the limit of open files.
    private func checkLinks(
        _ trial: PlannedTrial, _ entry: CatalogueEntry, besides others: Int, at place: ScenarioPlace
    ) throws(ScenarioError) {
        guard let cluster = entry.cluster, cluster.system.linksOnDemand, !trial.runsInSimulator else { return }
        // A client may come to use every server.
        let connections = trial.clients * (trial.nodes - 1) * (trial.isolation == .shared ? 2 : 1)
        let ofNodes = trial.subject.startsNodes ? cluster.openFiles(nodes: trial.nodes, trial.isolation) : 0
        let files = others + ofNodes + (cluster.hasLinks ? 0 : connections)
        guard files > OpenFiles.limit else { return }
        throw ScenarioError(
            "\(trial.variant) on \(trial.nodes) nodes may need \(files) open files, and the limit is \(OpenFiles.limit); raise "
                + "it with 'ulimit -Hn', or take fewer nodes or clients", at: place)
    }

    /// A warning if a trial's nodes can't hold all the keys that it may write.
    static func memoryWarning(about trial: PlannedTrial) -> String? {
        let bytes = trial.storedBytes * Double(trial.nodes)
        guard trial.subject.startsNodes, TrialSetting.valueSize.matters(to: trial), bytes > freeBytes else {
            return nil
        }
        return "\(trial.variant): if all \(trial.workload.keyCount) keys are written, its nodes need "
            + "\(Quantity.describe(bytes: bytes)) of memory, and \(Quantity.describe(bytes: freeBytes)) are free"
    }
}

extension PlannedTrial {
    /// The memory that the trial takes on this machine however slow the system is.
    fileprivate var leastBytes: Double {
        let (users, copies) = (Double(clients * inFlight), subject.startsNodes ? Double(nodes) : 0)
        // The generator holds the values that it loads, and each user has a template and a request.
        let loaded =
            mixes(anyOf: profile.readingKinds) ? Double(min(workload.keyCount, Self.loadedKeys)) * (1 + copies) : 0
        let lastSeen = mixes(anyOf: profile.conditionalKinds ?? []) ? users * Double(workload.keyCount) * 8 : 0
        return (loaded + 2 * users) * meanValueBytes + lastSeen
    }
}
