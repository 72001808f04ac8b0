import Measurement

// A store must not reveal a write that a loss of power can still take away. Under the load, few reads meet such a write.
extension LoadSession {
    /// The users that begin a write.
    private static let exposedUsers = 4

    /// Begins some writes while no sync passes, and then sends requests whose answers would reveal them.
    package func witnessWrites(after delay: UInt64) {
        loop.perform { [self] in
            guard blackout != nil else { return }
            let staked = stakes?.takeExposedWrites() ?? []
            sendByIdleClients(staked.map(\.write))
            if stakes == nil { letUsersWrite(.overlapping(count: Self.exposedUsers)) }
            loop.alarms.set(at: MonotonicClock.now() + delay) { [unowned self] _ in
                guard let ofUsers = blackout?.witnesses else { return }
                sendByIdleClients(staked.flatMap(\.witnesses) + ofUsers.sorted { $0.key < $1.key }.map(\.value))
            }
        }
    }

    /// A client may send only one request at a time, and one that waits for a sync would hold up the next.
    private func sendByIdleClients(_ operations: [Any]) {
        let held = Set(blackout?.held.map(\.attempt.user) ?? [])
        let running = load.users.indices.filter { load.users[$0].isBusy && !held.contains($0) }
        service.sendBesideLoad(operations, avoiding: Set(running.map { load.users[$0].client }))
    }
}
