import ByteCoding
import ProtocolKit

/// The requests of `Lock` in Consul's Go client: wait with a blocking query until no session holds the key, then try to
/// acquire it. All waiters wake at each release, and there is no order among them.
struct ConsulLock: LockSessionRequests {
    /// Consul's shortest time to live, in seconds. A session expires after twice its time to live.
    private static let shortestSession: UInt64 = 10

    let client: ConsulClient
    let lockDelayMilliseconds: Int

    func open(seconds: UInt64, _ work: Pending, then: @escaping (String, UInt64) -> Void) {
        let life = max(seconds, Self.shortestSession)
        // With the default check, a session would also end when gossip suspects its agent.
        let body = """
            {"Name":"coordbench","TTL":"\(life)s","LockDelay":"\(lockDelayMilliseconds)ms","Checks":[],"NodeChecks":[]}
            """
        client.request("PUT", "/v1/session/create", body: Bytes(body), work) { response in
            guard let id = response.body.text.split(separator: "\"").dropFirst(3).first,
                id.allSatisfy({ $0.isHexDigit || $0 == "-" })
            else { return work.fail(.malformed("a new session has no ID")) }
            then(String(id), life)
        }
    }

    func refresh(_ session: String, _ work: Pending, then: @escaping (Bool) -> Void) {
        client.request("PUT", "/v1/session/renew/\(session)", body: Bytes(), expecting: [200, 404], work) {
            then($0.status == 200)
        }
    }

    /// Releases first, because destroying a holder's session starts the lock delay.
    func retire(_ session: String, lock: UInt32, _ work: Pending) {
        release(lock, session, work) { _ in
            client.request("PUT", "/v1/session/destroy/\(session)", body: Bytes(), work) { _ in work.finish() }
        }
    }

    func take(_ lock: UInt32, _ session: String, _ work: Pending, then: @escaping (UInt64) -> Void) {
        let name = Bytes("lock/\(lock)")
        /// - Parameter refusedAt: the key's index before the last attempt failed.
        func look(after index: UInt64?, refusedAt: UInt64?) {
            client.key("GET", name, Bytes(index.map { "?index=\($0)" } ?? ""), work) { response in
                let now = response.index ?? 0
                let isHeld = response.body.text.utf8.firstRange(of: "\"Session\":".utf8) != nil
                guard !isHeld else { return look(after: now, refusedAt: nil) }
                // A free key that hasn't changed was refused because of the lock delay, which wakes no query.
                guard now != refusedAt else {
                    return work.hub.after(Pending.pause) { if !work.isOver { look(after: nil, refusedAt: nil) } }
                }
                client.put(name, Bytes("?acquire=\(session)"), Bytes(), work) {
                    if $0 { then(0) } else { look(after: nil, refusedAt: now) }
                }
            }
        }
        look(after: nil, refusedAt: nil)
    }

    func release(_ lock: UInt32, _ session: String, _ work: Pending, then: @escaping (Bool) -> Void) {
        client.put(Bytes("lock/\(lock)"), Bytes("?release=\(session)"), Bytes(), work, then: then)
    }
}
