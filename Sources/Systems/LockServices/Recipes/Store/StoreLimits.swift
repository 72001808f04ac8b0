/// Bounds of a ``SessionStore``. Requests beyond them are refused, and don't affect other clients.
enum StoreLimits {
    /// The maximum numbers of keys, sessions and guarded resources.
    static let keys = 65_536
    static let sessions = 65_536
    static let resources = 65_536
    /// The maximum number of keys in a directory, and so of contenders for a lock. One answer lists them all.
    static let keysOfDirectory = 1_024
    /// The maximum number of watches per session.
    static let watches = 4_096
    /// Longest key and longest value in bytes.
    static let keyBytes = 255
    static let valueBytes = 1_024
    /// The allowed range of session timeouts, in milliseconds.
    static let sessionMilliseconds: ClosedRange<Int64> = 100...3_600_000
}
