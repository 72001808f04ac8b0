/// An unplanned exit or suspension of a cluster member's process.
public struct NodeIncident: Sendable, Equatable, Codable {
    /// The member's number.
    public var node: Int
    /// How the process ended; nil if it is still running.
    public var end: String?
    /// How long its process was stopped from running, in nanoseconds.
    public var stoppedNanoseconds: UInt64 = 0
    /// Whether another process has taken the member's place since.
    public var isReplaced = false

    /// An incident of a member.
    public init(node: Int, end: String? = nil, stoppedNanoseconds: UInt64 = 0, isReplaced: Bool = false) {
        (self.node, self.end, self.stoppedNanoseconds, self.isReplaced) = (node, end, stoppedNanoseconds, isReplaced)
    }
}

/// A change of a child process that `waitpid` reports, by the bits of its status (wait(2), whose macros Swift lacks).
enum ProcessChange: Equatable {
    case stopped
    case continued
    case ended(String)

    init(status: Int32) {
        if status == 0xFFFF {
            self = .continued
        } else if status & 0xFF == 0x7F {
            self = .stopped
        } else if status & 0x7F == 0 {
            self = .ended("it ended with exit code \(status >> 8 & 0xFF); its message is above")
        } else {
            self = .ended("it was killed by signal \(status & 0x7F)")
        }
    }
}
