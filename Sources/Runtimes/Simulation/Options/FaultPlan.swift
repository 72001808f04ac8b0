import ProtocolKit

/// The faults to inject while operations run. They are healed before progress is required.
public enum FaultPlan: Sendable {
    case none
    /// The given faults, at times measured from the end of the prologue.
    case script([ScheduledFault])
    /// Faults drawn at random from the seed.
    ///
    /// With `swarm`, each kind of fault is disabled for about half of the seeds, and the rates of the others vary
    /// (Groce et al., "Swarm testing", ISSTA 2012). A kind that is always present can mask bugs that another would
    /// expose.
    case random(FaultRates, swarm: Bool = true)
}

/// A fault and its time.
public struct ScheduledFault: Sendable, Hashable {
    /// Nanoseconds after the prologue.
    public var nanoseconds: UInt64
    /// The fault itself. In a script that names roles, node 0 stands for each node that isn't known yet.
    public var fault: Fault
    /// The fault as it was written, in a script that names roles. Its nodes are chosen when it is due.
    package var text: String?
    /// Schedules a fault at the given time.
    public init(at nanoseconds: UInt64, _ fault: Fault) {
        self.nanoseconds = nanoseconds
        self.fault = fault
    }
}
