import Deployments
import Glibc

/// Finds out who is at the far end of the relay's connections.
struct SocketOwners {
    private let readProcesses: @Sendable () -> [[pid_t]]
    /// The processes of the members and adapters at the last look. Most connections come from those, and looking takes milliseconds.
    private var senders: [(number: Int, processes: [pid_t])] = []
    private var sockets = MemberSockets(of: [])

    /// - Parameter processes: returns the processes of each member.
    init(_ processes: @escaping @Sendable () -> [[pid_t]]) { readProcesses = processes }

    /// The number in ``Links`` of the process that has made a connection.
    mutating func sender(from source: sockaddr_in, to target: sockaddr_in) -> Int {
        // A relay that has fallen behind finds many senders gone. Searching for each would keep it behind for good.
        let inode = MemberSockets.inode(from: source, to: target)
        if inode ?? 0 == 0, MemberSockets.hasDiagnosis.value { return Links.stranger }
        if let inode, Self.isOwn(inode) { return Links.client }
        return sender { $0.member(connectedFrom: source, to: target) }
    }

    /// Looks among this process's descriptors, which is far quicker than reading `/proc`. It may miss a high one.
    private static func isOwn(_ inode: UInt32) -> Bool {
        var facts = stat()
        var descriptor: Int32 = 0
        var latest = descriptor
        while descriptor < latest + 128 {
            if fstat(descriptor, &facts) == 0 {
                if facts.st_mode & S_IFMT == S_IFSOCK, facts.st_ino == inode { return true }
                latest = descriptor
            }
            descriptor += 1
        }
        return false
    }

    mutating func sender(ofDatagramsFrom port: UInt16) -> Int {
        guard let inode = MemberSockets.datagramInode(at: port) else { return Links.stranger }
        return sender { $0.member(withInode: inode) }
    }

    private mutating func sender(_ find: (MemberSockets) -> Int?) -> Int {
        if let place = find(sockets) { return senders[place].number }
        sockets = MemberSockets(of: senders.map(\.processes))
        if let place = find(sockets) { return senders[place].number }
        let others = lookAgain()
        if let place = find(sockets) { return senders[place].number }
        return find(MemberSockets(of: [[getpid()] + others])) == nil ? Links.stranger : Links.client
    }

    /// The links on which two members, or an adapter and a member, are connected past the relay.
    mutating func directLinks() -> [Links.Direction] {
        _ = lookAgain()
        return sockets.directPairs.map { Links.Direction(from: senders[$0].number, to: senders[$1].number) }
    }

    /// Lists the senders and their sockets, and returns the child processes that belong to no member.
    private mutating func lookAgain() -> Set<pid_t> {
        // The others are listed first, so that a member's new process can't pass for a client.
        let all = ProcessGroup.descendants(of: getpid())
        let members = readProcesses()
        let others = Set(all).subtracting(members.joined())
        senders = others.compactMap { process in Adapters.place(of: process).map { (Links.adapter(at: $0), [process]) }
        }
        senders += members.enumerated().map { ($0, $1) }
        sockets = MemberSockets(of: senders.map(\.processes))
        return others
    }

    /// The member that listens at an address; nil if none does.
    func listener(at address: sockaddr_in) -> Int? {
        MemberSockets(of: readProcesses()).member(listeningAt: address)
    }
}
