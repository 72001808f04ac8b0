import Synchronization

/// What servers or drivers find out during a trial, for its record.
final class ServerNotes: Sendable {
    private let texts = Mutex<[String]>([])
    private let session = Mutex<UInt64?>(nil)
    /// The judge of this process's watches; nil if the load has none.
    let watches = Mutex<WatchJudge?>(nil)

    /// How long the servers let a lock's session live, in nanoseconds; nil if none was opened.
    var sessionNanoseconds: UInt64? {
        get { session.withLock { $0 } }
        set { session.withLock { $0 = newValue } }
    }

    /// The settings.
    var all: [String] { texts.withLock { $0 } }

    func add(_ text: String) {
        texts.withLock { if !$0.contains(text), $0.count < 16 { $0.append(text) } }
    }
}
