import Glibc

/// Reserves the ports of a member that is down until it restarts.
///
/// The ports are bound, but not listening. The member can still listen on them, since it requests them explicitly. A
/// search for a free port finds them taken (``Socket/listen(on:)``).
package final class HeldPorts: Sendable {
    private let sockets: [Int32]

    /// Reserves both ports of a member, skipping any that is already taken.
    package init(of member: MemberAddress) {
        sockets = [member.peer, member.client].compactMap(Socket.hold)
    }

    deinit {
        for socket in sockets { close(socket) }
    }
}
