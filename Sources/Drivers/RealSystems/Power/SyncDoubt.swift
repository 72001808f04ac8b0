import UserText

/// A sign that a write wasn't durable at its answer. Sound stores show such signs too, so only a loss of power at that
/// moment can tell.
enum SyncDoubt: Hashable {
    /// A kind of write has left unsynced changes in a file.
    case unsynced(kind: String, file: String)
    /// A write wasn't synced to a file that each write of another kind was synced to.
    case skipped(FollowedWrite.File)
    case minority

    var description: String {
        switch self {
        case .unsynced(let kind, let file): "\(kind) was answered with unsynced changes in \(Printable.line(file))"
        case .skipped(let file):
            "a write was answered without a sync of \(Printable.line(file.name)) on node \(file.member)"
        case .minority: "a write was answered before most nodes had synced it"
        }
    }
}
