import Watching
import Synchronization

/// The findings of servers or drivers during a trial, for its record.
final class ServerNotes: Sendable {
    private let texts = Mutex<[String]>([])
    private let session = Mutex<UInt64?>(nil)
    /// The IDs of the latest sessions that this process's locks have opened.
    private let sessions = Mutex<ArraySlice<String>>([])
    /// The judge of this process's watches; nil if the load has none.
    let watches = Mutex<WatchJudge?>(nil)

    /// How long the servers let a lock's session live, in nanoseconds; nil if none was opened.
    var sessionNanoseconds: UInt64? {
        get { session.withLock { $0 } }
        set { session.withLock { $0 = newValue } }
    }

    /// Notes a session, so that it can be ended with the trial. Beyond 10,000, the oldest are left to expire.
    func note(session: String) {
        sessions.withLock { all in
            all.append(session)
            if all.count > 10_000 { all.removeFirst() }
        }
    }

    /// Ends the noted sessions, which may have ended already, until `end` throws.
    func endSessions(_ end: (String) throws -> Void) rethrows {
        while let session = sessions.withLock({ $0.last }) {
            try end(session)
            sessions.withLock { _ = $0.popLast() }
        }
    }

    /// The settings.
    var all: [String] { texts.withLock { $0 } }

    func add(_ text: String) {
        texts.withLock { if !$0.contains(text), $0.count < 16 { $0.append(text) } }
    }
}
