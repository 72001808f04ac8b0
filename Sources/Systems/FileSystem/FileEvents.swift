import ProtocolKit

extension SystemEvent {
    static let appendAnswered = SystemEvent("appendAnswered")
    /// The sum of those appends' replicas.
    static let appendCopies = SystemEvent("appendCopies")
    /// A pipeline lost a node, and went on under a new stamp or with a new block.
    static let pipelineRecovered = SystemEvent("pipelineRecovered")
    /// A replica refused an append under an older stamp.
    static let staleWriterFenced = SystemEvent("staleWriterFenced")
    static let badChecksum = SystemEvent("badChecksum")
    static let dataNodeDead = SystemEvent("dataNodeDead")
    static let replicaCopied = SystemEvent("replicaCopied")
    static let recopiedBytes = SystemEvent("recopiedBytes")
    static let replicaDropped = SystemEvent("replicaDropped")
    /// A replica was moved to the end of the log.
    static let replicaRewritten = SystemEvent("replicaRewritten")
    /// All blocks that lacked replicas when a data node was declared dead have them again.
    static let redundancyRestored = SystemEvent("redundancyRestored")
    static let restoreMicroseconds = SystemEvent("restoreMicroseconds")
}
