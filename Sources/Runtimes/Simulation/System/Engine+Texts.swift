// The texts about a system's steps. They are built here, so that they aren't compiled for each system.
extension Engine {
    @usableFromInline @inline(never)
    func note(_ input: Any, ofNode node: Int) { note("n\(node)", input) }

    @usableFromInline @inline(never)
    func note(_ input: Any, ofClient client: Int) { note("c\(client)", input) }

    @usableFromInline @inline(never)
    func note(end completion: Any, of operation: Any, client: Int, user: Int) {
        note("c\(client) user \(user):", "\(operation) -> \(completion)")
    }

    @usableFromInline @inline(never)
    func violate(unreadable event: Any, at role: String, _ number: Int, _ error: any Error) {
        violate("codec", "\(role) \(number) can't read \(event): \(error)")
    }
}
