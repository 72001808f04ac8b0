import CSeccomp
import Glibc
import Records

extension HeldCall {
    enum WriteTarget { case file, nameOfFile, connection, unknown }

    /// Nil for a call that is no write, and for one by which a thread only wakes another.
    var writeTarget: WriteTarget? {
        guard facts.kind == CSECCOMP_WRITE else { return facts.kind == CSECCOMP_CHANGE_OF_NAME ? .nameOfFile : nil }
        guard let name = AtomicFile.linkTarget(descriptorLink) else { return .unknown }
        if name.hasPrefix("/") { return .file }
        return name.hasPrefix("socket:") && !isOnSocketPair ? .connection : nil
    }

    /// The last part of the first path of a truncation, an open or a change of name; empty if it can't be read.
    var fileName: String {
        let isOfDescriptor = facts.kind == CSECCOMP_TRUNCATE && facts.descriptor >= 0
        let given = isOfDescriptor ? nil : memory(at: facts.address, count: Int(PATH_MAX))?.prefix { $0 != 0 }
        let path = given.map { String(decoding: $0, as: UTF8.self) } ?? AtomicFile.linkTarget(descriptorLink)
        return String(path?.split(separator: "/").last ?? "")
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
