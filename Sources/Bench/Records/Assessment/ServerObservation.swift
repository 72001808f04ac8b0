import ProtocolKit

/// The facts that a deployment and its drivers know about a block that has ended.
package struct ServerObservation: Sendable {
    /// The start of ``leak`` if only clients have links to the members.
    package static let independentNodes = "the nodes don't talk to each other"

    package var version: String?
    /// The settings of an outside program that bear on the figures.
    package var settings: [String]?
    package var costs: [OperationCost] = []
    package var extras: [String: Double] = [:]
    /// Whether members that copy writes after their answer have any replicas; nil for other members.
    package var hasAsynchronousReplicas: Bool?
    /// Whether servers that the trial has started serve its next block too.
    package var staysUp = false

    /// Restarts that only the servers' own answers have shown.
    package var incidents: [IncidentRecord] = []
    /// See ``DisruptionRecord``.
    package var absences: [String] = []
    package var losses: [String] = []

    /// The processor time of what stands between the load and the servers, and how that limited the load.
    package var adapterNanoseconds: UInt64 = 0
    package var adapterLimit: String?
    /// Why the figures must drift under this load.
    package var drift: String?

    /// How members reached each other past the relay that cuts and delays their links.
    package var leak: String?
    /// Why the members' roles may have been unknown when a fault named one.
    package var doubtOfRoles: String?
    /// Whether the relay has held all traffic up for a while, because it was overloaded.
    package var hasRelayLagged = false
    /// Whether syncs were to be slow, and no member made one.
    package var lacksSyncs = false

    /// The results of the drivers' own checks.
    package var verdicts: [JudgedProperty] = []
    /// The reasons why the history may not show a violation that has happened.
    package var blindSpots: [String] = []
    /// The one among them which says that a member didn't serve again, although it was asked patiently.
    package var absence: String?
    /// The one which says that a loss of power had nothing to take.
    package var idlePowerLoss: String?
    /// Whether the trial's heartbeat was missing after a long gap.
    package var lacksHeartbeat = false

    package var notes: [String] = []
    /// Those that explain the figures, whoever has started the servers.
    package var notesOnFigures: [String] = []
    /// Notes that matter only beside a violation.
    package var notesOnViolation: [String] = []
    /// Circumstances that would explain a violation.
    package var causes: [String] = []
    /// How the trial went beyond what its system assumes.
    package var breach: String?
    /// The messages of the nodes around a violation in the history.
    package var messages: [TraceEvent]?

    /// The marks that an outside deployment has set in its `review`.
    var marks = Validity()

    package init() {}
}

extension Observations {
    /// Adapts the released `Deployment.review`, which edits a record, to observations.
    package mutating func observeServers(by review: (inout TrialRecord) -> Void) {
        var record = draft
        review(&record)
        measured = Measurements(record)
        faults = record.faults
        notes = record.warnings
        isInterrupted = record.isInterrupted
        history?.verdicts = record.verdicts
        history?.consistency = record.consistency
        servers = ServerObservation()
        servers?.costs = record.costs
        servers?.marks = record.validity
    }
}
