// A store must not reveal a write that a loss of power can still take away. Under the load, few reads meet such a write.
extension LoadSession {
    /// The users that begin a write.
    private static let exposedUsers = 4

    /// Begins some writes while no sync passes.
    package func exposeWrites() {
        loop.perform { [self] in
            guard let held = blackout?.held else { return }
            guard let staked = blackoutStakes?.takeExposedWrites() else {
                return letUsersWrite(held.contains(where: \.writes) ? .overlapping(count: Self.exposedUsers) : .alone)
            }
            blackout?.stakedWitnesses = staked.flatMap(\.witnesses)
            sendByIdleClients(staked.map(\.write))
        }
    }

    /// Sends requests whose answers would reveal the writes that are under way.
    package func sendWitnesses() {
        loop.perform { [self] in sendByIdleClients(blackout?.allWitnesses ?? []) }
    }

    /// A client may send only one request at a time, and one that waits for a sync would hold up the next.
    private func sendByIdleClients(_ operations: [Any]) {
        let held = Set(blackout?.held.map(\.attempt.user) ?? [])
        let running = load.users.indices.filter { load.users[$0].isBusy && !held.contains($0) }
        service.sendBesideLoad(operations, avoiding: Set(running.map { load.users[$0].client }))
    }
}
