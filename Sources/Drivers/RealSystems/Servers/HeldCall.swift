import CSeccomp
import Glibc
import Records

/// A system call of a member, which waits in a ``CallFilter``.
struct HeldCall: Sendable {
    /// For an adapter, its number in ``Links``.
    let member: Int
    let listener: Int32
    let facts: cseccomp_call

    /// Lets the kernel carry it out. Returns false if its thread has been interrupted or has ended.
    @discardableResult
    func release() -> Bool { deliver { cseccomp_release(listener, facts.id) } }

    var isWaiting: Bool { cseccomp_check(listener, facts.id) == 0 || errno != ENOENT }

    /// Ends it with an error number, or with 0, in the kernel's place.
    func answer(error: Int32) { _ = deliver { cseccomp_answer(listener, facts.id, error) } }

    /// A signal for this program may interrupt an answer, and the call would then wait for ever.
    private func deliver(_ send: () -> Int32) -> Bool {
        while send() != 0 {
            guard errno == EINTR else { return false }
        }
        return true
    }

    /// Bytes of the caller's memory, filled up with zeros; nil if it can't be read.
    func memory(at address: UInt64, count: Int) -> [UInt8]? {
        let file = open("/proc/\(facts.thread)/mem", O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { return nil }
        defer { close(file) }
        var bytes = [UInt8](repeating: 0, count: count)
        return pread(file, &bytes, count, off_t(truncatingIfNeeded: address)) > 0 ? bytes : nil
    }

    /// The IPv4 address of a `connect` or a `bind`; nil for other addresses. Java maps it into an IPv6 address.
    var socketAddress: (address: sockaddr_in, isMapped: Bool)? {
        guard let bytes = memory(at: facts.address, count: MemoryLayout<sockaddr_in6>.size) else { return nil }
        var address = bytes.withUnsafeBytes { $0.loadUnaligned(as: sockaddr_in.self) }
        guard address.sin_family == AF_INET6 else { return address.sin_family == AF_INET ? (address, false) : nil }
        address.sin_family = sa_family_t(AF_INET)
        address.sin_addr = bytes.withUnsafeBytes { $0.loadUnaligned(fromByteOffset: 20, as: in_addr.self) }
        return (address, true)
    }

    var isOfUnixSocket: Bool {
        memory(at: facts.address, count: 2)?.withUnsafeBytes { $0.loadUnaligned(as: sa_family_t.self) }
            == sa_family_t(AF_UNIX)
    }

    /// A copy of the socket of such a call, which the caller closes; nil if the kernel gives none.
    func copySocket() -> Int32? {
        let status = (try? AtomicFile.read("/proc/\(facts.thread)/status")) ?? []
        guard let line = status.prefix(256).split(separator: 0x0A).first(where: { $0.starts(with: "Tgid:\t".utf8) }),
            let process = Int32(String(decoding: line.dropFirst(6), as: UTF8.self))
        else { return nil }
        let copy = cseccomp_copy_descriptor(process, facts.descriptor)
        return copy < 0 ? nil : copy
    }
}
