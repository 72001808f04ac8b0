/// Which of several independent servers may have a trial's heartbeat.
///
/// A server that was down throughout can't delete the heartbeat, but it doesn't have it either.
package struct HeartbeatHolders: Sendable {
    private var places: Set<Int> = []

    package init() {}

    /// Notes a write that each server has taken, refused, or left in doubt.
    ///
    /// - Throws: the first failure, if no server has taken the write.
    package mutating func note<Value, Failure>(
        _ writes: [Result<Value, Failure>], mayHaveHappened: (Failure) -> Bool
    ) throws {
        var failures: [Failure] = []
        for (place, write) in writes.enumerated() {
            if case .failure(let failure) = write {
                failures.append(failure)
                guard mayHaveHappened(failure) else { continue }
            }
            places.insert(place)
        }
        if failures.count == writes.count, let first = failures.first { throw first }
    }

    /// The first of the servers that may have the heartbeat and have failed to delete it; nil if there is none.
    package func keeper<Value, Failure>(after deletions: [Result<Value, Failure>]) -> (place: Int, failure: Failure)? {
        for place in places.sorted() {
            if case .failure(let failure) = deletions[place] { return (place, failure) }
        }
        return nil
    }
}
