import ProtocolKit

/// A balancing policy or an overlay that adds notes to those of its family.
///
/// The families' protocols are public, so they can't require a `SystemNotes`.
protocol NotedMember {
    static var ownNotes: SystemNotes { get }
}

extension SystemNotes {
    /// These notes, followed by the member's own if it has any.
    func adding(notesOf member: Any.Type) -> SystemNotes {
        guard let noted = member as? any NotedMember.Type else { return self }
        return self + noted.ownNotes
    }
}
