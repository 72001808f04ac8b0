import Measurement

/// The figures of one block of a trial. They have the meaning of the same fields of a ``TrialRecord``, but hold no
/// conclusion.
package struct Measurements: Sendable {
    package var plan: PlannedTrial
    package var programVersion: String
    package var started: WallTime
    package var windowNanoseconds: UInt64
    package var host: HostFacts?
    package var floor: MachineFloor?
    package var ranks: [RankRecord]?
    package var subjectVersion: String?
    package var arrivals = ArrivalAccount()
    package var furtherAttempts: UInt64?
    package var operations: [OperationRecord] = []
    package var timeline: Timeline?
    package var generator = GeneratorHealth()
    package var server = ProcessCost()
    package var generatorCost = ProcessCost()
    package var hostActivity: HostActivity?
    package var hostSpeeds: [Double]?
    package var counters = TrafficCounters()
    package var events: [NamedCount] = []
    package var incidents: [IncidentRecord]?
    package var disruptions: DisruptionRecord?
    package var serverErrors: [ServerErrorRecord]?
    package var availability: [AvailabilityRecord] = []
    package var completedPerClient: [UInt64] = []
    package var extras: [String: Double] = [:]

    package init(plan: PlannedTrial, programVersion: String, started: WallTime) {
        self.plan = plan
        self.programVersion = programVersion
        self.started = started
        windowNanoseconds = plan.windowNanoseconds
    }

    /// The figures of a record.
    package init(_ record: TrialRecord) {
        self.init(plan: record.plan, programVersion: record.programVersion, started: record.started)
        windowNanoseconds = record.windowNanoseconds
        host = record.host
        floor = record.floor
        ranks = record.ranks
        subjectVersion = record.subjectVersion
        arrivals = record.arrivals
        furtherAttempts = record.furtherAttempts
        operations = record.operations
        timeline = record.timeline
        generator = record.generator
        server = record.server
        generatorCost = record.generatorCost
        hostActivity = record.hostActivity
        hostSpeeds = record.hostSpeeds
        counters = record.counters
        events = record.events
        incidents = record.incidents
        disruptions = record.disruptions
        serverErrors = record.serverErrors
        availability = record.availability
        completedPerClient = record.completedPerClient
        for extra in record.extras { extras[extra.name] = extra.value }
    }
}

extension TrialRecord {
    /// A record that has only figures, so its verdict is unknown.
    package init(_ measured: Measurements) {
        self.init(
            plan: measured.plan, programVersion: measured.programVersion, started: measured.started,
            windowNanoseconds: measured.windowNanoseconds)
        host = measured.host
        floor = measured.floor
        ranks = measured.ranks
        subjectVersion = measured.subjectVersion
        arrivals = measured.arrivals
        furtherAttempts = measured.furtherAttempts
        operations = measured.operations
        timeline = measured.timeline
        generator = measured.generator
        server = measured.server
        generatorCost = measured.generatorCost
        hostActivity = measured.hostActivity
        hostSpeeds = measured.hostSpeeds
        counters = measured.counters
        events = measured.events
        incidents = measured.incidents
        disruptions = measured.disruptions
        serverErrors = measured.serverErrors
        availability = measured.availability
        setCompletedPerClient(measured.completedPerClient)
        setExtras(measured.extras)
    }

    mutating func setExtras(_ extras: [String: Double]) {
        for name in extras.keys.sorted() { setExtra(name, extras[name]) }
    }
}
