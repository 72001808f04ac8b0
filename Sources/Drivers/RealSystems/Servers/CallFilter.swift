import CLinux
import CSeccomp
import Deployments
import Dispatch
import Foundation
import LoopbackRuntime

/// Starts the members of a managed cluster under a seccomp filter, which shows their syncs and their connections.
///
/// A process can have only one such filter.
final class CallFilter: @unchecked Sendable {  // confined to the loop
    typealias DialWatch = @Sendable (_ member: Int, _ target: sockaddr_in) -> Void

    private let loop: EventLoop
    private let brake: SyncBrake?
    private let onDial: DialWatch?
    private var listeners: [Int32] = []

    /// Why the kernel can't hold calls back; nil if it can.
    static let obstacle: String? = {
        do {
            let listener = try filtered(syncs: true, dials: false) {}.listener
            defer { close(listener) }
            // A kernel that can release a call says that there is no such call.
            return cseccomp_release(listener, 0) != 0 && errno == EINVAL ? "that needs Linux 5.5" : nil
        } catch {
            return "\(error)"
        }
    }()

    /// Nil if there is nothing to watch.
    init?(brake: SyncBrake?, onDial: DialWatch?) throws {
        guard brake != nil || onDial != nil else { return nil }
        loop = try brake?.loop ?? EventLoop(label: "coordbench.calls")
        self.brake = brake
        self.onDial = onDial
    }

    /// Calls `start` on a thread whose child processes have their calls held back.
    private static func filtered<Value>(syncs: Bool, dials: Bool, _ start: @escaping () throws -> Value) throws -> (
        value: Value, listener: Int32
    ) {
        nonisolated(unsafe) let start = start
        nonisolated(unsafe) var outcome: Result<(value: Value, listener: Int32), any Error>?
        let done = DispatchSemaphore(value: 0)
        // A filter can't be removed, so it is put on a thread that ends.
        Thread.detachNewThread {
            defer { done.signal() }
            let listener = cseccomp_watch(syncs, dials)
            guard listener >= 0 else {
                let reason = String(cString: strerror(errno))
                return outcome = .failure(
                    DeploymentError(
                        "seccomp_unotify(2) says '\(reason)'"))
            }
            outcome = Result { (try start(), listener) }
            if case .failure = outcome { close(listener) }
        }
        done.wait()
        guard let outcome else { preconditionFailure("the thread has ended") }
        return try outcome.get()
    }

    /// Starts a member's processes under the filter.
    func start(_ member: Int, _ start: @escaping () throws -> [ProcessGroup]) throws -> [ProcessGroup] {
        let (groups, listener) = try Self.filtered(syncs: brake != nil, dials: onDial != nil, start)
        try loop.queue.sync {
            listeners.append(listener)
            var slot = 0
            slot = try loop.watch(listener, interest: CLINUX_READABLE) { [self] isReadable, _, _ in
                // The descriptor stays open, so that its number isn't used again while a release is due.
                isReadable ? take(from: listener, of: member) : loop.unwatch(listener, slot: slot)
            }
        }
        return groups
    }

    private func take(from listener: Int32, of member: Int) {
        var call = cseccomp_call()
        guard cseccomp_next(listener, &call) == 0 else { return }
        guard call.is_connect else { return brake?.hold(call.id, at: listener, of: member) ?? () }
        let target = Self.target(of: call)
        _ = cseccomp_release(listener, call.id)
        if let target { onDial?(member, target) }
    }

    /// The IPv4 address that a thread dials; nil for other addresses.
    private static func target(of call: cseccomp_call) -> sockaddr_in? {
        let memory = open("/proc/\(call.thread)/mem", O_RDONLY | O_CLOEXEC)
        guard memory >= 0 else { return nil }
        defer { close(memory) }
        var long = sockaddr_in6()
        let length = pread(memory, &long, MemoryLayout<sockaddr_in6>.size, off_t(truncatingIfNeeded: call.address))
        guard length >= MemoryLayout<sockaddr_in>.size else { return nil }
        var target = withUnsafeBytes(of: long) { $0.loadUnaligned(as: sockaddr_in.self) }
        guard target.sin_family == AF_INET6 else { return target.sin_family == AF_INET ? target : nil }
        // Java reaches an IPv4 address through the IPv6 address that ends with it.
        target.sin_family = sa_family_t(AF_INET)
        target.sin_addr = withUnsafeBytes(of: long.sin6_addr) { $0.loadUnaligned(fromByteOffset: 12, as: in_addr.self) }
        return target
    }

    /// Call it once the members have ended: their calls fail afterwards.
    func stop() {
        loop.queue.sync {
            loop.stop()
            for listener in listeners { close(listener) }
            listeners = []
        }
    }
}
