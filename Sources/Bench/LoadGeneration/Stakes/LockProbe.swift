/// Takes and releases one lock on request, while the users of a load wait. The judge sees these operations.
///
/// It is always the same lock, so the last token before a fault and the first one after it can be compared.
final class LockProbe {
    private let requests: StakedLock.Requests
    private let lock: UInt16
    private var count = 0
    /// Whether the latest attempt has got the lock; nil until it has failed, or has released it.
    private(set) var isServed: Bool?

    init(_ requests: StakedLock.Requests) {
        self.requests = requests
        lock = requests.newLock()
    }

    /// An earlier attempt may still be under way, so each has another user.
    func send(by client: Int) {
        count += 1
        isServed = nil
        let attempt = count
        let end = { [self] (isGranted: Bool) in if attempt == count { isServed = isGranted } }
        requests.acquire(lock, count % StakedLock.users, client) { release, _ in
            guard let release else { return end(false) }
            release { _ in end(true) }
        }
    }
}
