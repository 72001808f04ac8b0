import ProtocolKit

/// The node whose answer a driver is handling. It is confined to the driver's loop.
///
/// The load reads it for each completion. A stored property costs less than a call through a protocol.
@usableFromInline
package final class AnswerSource {
    /// The node's number, or `AnswerLog.unknown`.
    @usableFromInline package var node = AnswerLog.unknown
    /// The nodes that have redirected or forwarded a request, or said that they don't lead.
    package var followers: Set<Int> = []

    @usableFromInline
    package init() {}
}

/// A driver that knows which node has completed an operation.
package protocol NodeNamingDriver: AnyObject {
    var answerSource: AnswerSource { get }
}

extension ClientHost: NodeNamingDriver {}
extension PipelineDriver: NodeNamingDriver {}
