import Synchronization

/// Servers that stay up from one block of a trial to the next, because they take long to start and to warm up.
///
/// An object stops its servers when it is released.
package final class KeptServers: Sendable {
    private let idle = Mutex<[String: [any AnyObject & Sendable]]>([:])

    /// Servers that start within this time are started anew.
    package let quickStartNanoseconds: UInt64

    package init(ifSlowerThan nanoseconds: UInt64) { quickStartNanoseconds = nanoseconds }

    /// Takes servers out that were kept under this key.
    package func take(_ key: String) -> (any AnyObject & Sendable)? { idle.withLock { $0[key]?.popLast() } }

    package func keep(_ servers: any AnyObject & Sendable, as key: String) {
        idle.withLock { $0[key, default: []].append(servers) }
    }

    package func release() { idle.withLock { $0 = [:] } }
}
