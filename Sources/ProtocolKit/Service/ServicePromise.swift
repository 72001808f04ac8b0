import Verification

/// The guarantee that a service gives its clients. A run's history is judged by it, and lists, reports and verdicts
/// name it.
///
/// Each service has a type of its own, since a lock can't be linearizable and a saga isn't isolated.
public protocol ServicePromise: Sendable, Hashable {
    /// The promise in a few words: `linearizable`, or `exclusive, first come first served, fenced`.
    var name: String { get }
}

extension ConsistencyModel: ServicePromise {
    /// `linearizable`, `eventual` ...
    public var name: String { rawValue }
}
