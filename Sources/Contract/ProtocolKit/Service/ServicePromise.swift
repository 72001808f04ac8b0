import Verification

/// The guarantee that a service gives its clients. A run's history is judged by it, and lists, reports and verdicts
/// name it.
///
/// Each service has a type of its own, since a lock can't be linearizable and a saga isn't isolated.
public protocol ServicePromise: Sendable, Hashable {
    /// The promise in a few words: `linearizable`, or `exclusive, first come first served, fenced`.
    var name: String { get }

    /// The name of the part of the promise that a run has tested, given its verdicts.
    func name(shownBy verdicts: [JudgedProperty]) -> String
}

extension ServicePromise {
    /// By default the verdicts cover the whole promise.
    public func name(shownBy verdicts: [JudgedProperty]) -> String { name }
}

extension ConsistencyModel: ServicePromise {
    /// `linearizable`, `eventual` ...
    public var name: String { rawValue }
}
