import CSeccomp
import Glibc
import Records

extension HeldCall {
    enum WriteTarget: Equatable {
        case file(String)
        /// The name of a file changes.
        case name
        /// A socket, as in `socket:[4711]`.
        case connection(String)
        case unknown

        var isConnection: Bool { if case .connection = self { true } else { false } }
    }

    /// Nil for a call that is no write, and for one by which a thread only wakes another.
    var writeTarget: WriteTarget? {
        guard facts.kind == CSECCOMP_WRITE else { return facts.kind == CSECCOMP_CHANGE_OF_NAME ? .name : nil }
        guard let name = AtomicFile.linkTarget("/proc/\(facts.thread)/fd/\(facts.descriptor)") else { return .unknown }
        if name.hasPrefix("/") { return .file(name) }
        return name.hasPrefix("socket:") && !isOnSocketPair ? .connection(name) : nil
    }

    private var isOnSocketPair: Bool {
        guard let socket = copySocket() else { return false }
        defer { close(socket) }
        var peer = sockaddr()
        var length = socklen_t(MemoryLayout<sockaddr>.size)
        // Its peer has a family, and no name.
        return getpeername(socket, &peer, &length) == 0 && length == MemoryLayout<sa_family_t>.size
    }
}
