import Deployments
import Glibc

/// Finds out who is at the far end of the relay's connections.
struct SocketOwners {
    private let readProcesses: @Sendable () -> [[pid_t]]
    /// The members' processes at the last look. Most connections come from those, and looking takes milliseconds.
    private var processes: [[pid_t]] = []
    /// The sockets of those processes and, after the last member, of this one.
    private var sockets = MemberSockets(of: [])

    /// - Parameter processes: returns the processes of each member.
    init(_ processes: @escaping @Sendable () -> [[pid_t]]) { readProcesses = processes }

    /// The member that has made a connection, or ``Links/client``, or ``Links/stranger``.
    mutating func sender(from source: sockaddr_in, to target: sockaddr_in) -> Int {
        if let known = knownSender(from: source, to: target) { return known }
        sockets = MemberSockets(of: processes + [[getpid()]])
        if let known = knownSender(from: source, to: target) { return known }
        // Adapters are clients too. They are listed first, so that a member's new process can't pass for one.
        let all = ProcessGroup.descendants(of: getpid())
        processes = readProcesses()
        let adapters = Set(all).subtracting(processes.joined())
        sockets = MemberSockets(of: processes + [[getpid()] + adapters])
        return knownSender(from: source, to: target) ?? Links.stranger
    }

    private func knownSender(from source: sockaddr_in, to target: sockaddr_in) -> Int? {
        sockets.member(connectedFrom: source, to: target).map { $0 < processes.count ? $0 : Links.client }
    }

    /// The member that listens at an address; nil if none does.
    func listener(at address: sockaddr_in) -> Int? {
        MemberSockets(of: readProcesses()).member(listeningAt: address)
    }
}
