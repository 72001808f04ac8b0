import CLinux
import CSeccomp
import Deployments
import Foundation
import LoopbackRuntime

/// Takes an interest in some system calls of a managed cluster's members.
protocol CallWatcher: AnyObject, Sendable {
    /// The groups of `calls.h`.
    var watchedCalls: UInt32 { get }

    /// Returns whether it has ended the call, or will. It also gets the calls that other watchers have asked for.
    func take(_ call: HeldCall) -> Bool
}

/// Starts the members of a managed cluster under a seccomp filter, and hands their calls to watchers.
///
/// A process can have only one such filter.
final class CallFilter: @unchecked Sendable {  // confined to the loop
    private let loop: EventLoop
    let watchers: [any CallWatcher]
    private var listeners: [Int32] = []

    /// Why the kernel can't hold calls back; nil if it can.
    static let obstacle: String? = {
        do {
            try filtered(
                CSECCOMP_SYNCS, start: {},
                listen: { listener in
                    defer { close(listener) }
                    // A kernel that can release a call says that there is no such call.
                    if cseccomp_release(listener, 0) != 0, errno == EINVAL {
                        throw DeploymentError("that needs Linux 5.5")
                    }
                })
            return nil
        } catch {
            return "\(error)"
        }
    }()

    /// Nil if there is nothing to watch.
    ///
    /// - Parameter loop: the loop to which a watcher is confined.
    init?(_ watchers: [any CallWatcher], loop: EventLoop?) throws {
        guard !watchers.isEmpty else { return nil }
        self.loop = try loop ?? EventLoop(label: "coordbench.calls")
        self.watchers = watchers
    }

    /// Hands a new filter's descriptor to `listen`, and then calls `start` on a thread under that filter.
    private static func filtered<Value>(
        _ calls: UInt32, start: @escaping () throws -> Value, listen: (Int32) throws -> Void
    ) throws -> Value {
        nonisolated(unsafe) let start = start
        nonisolated(unsafe) var filter = (listener: Int32(-1), error: Int32(0))
        nonisolated(unsafe) var outcome: Result<Value, any Error>?
        let threadsTurn = DispatchSemaphore(value: 0)
        let ownTurn = DispatchSemaphore(value: 0)
        // A filter can't be removed, so it is put on a thread that ends.
        Thread.detachNewThread {
            filter = (cseccomp_watch(calls), errno)
            ownTurn.signal()
            threadsTurn.wait()
            if outcome == nil { outcome = Result(catching: start) }
            ownTurn.signal()
        }
        ownTurn.wait()
        do {
            guard filter.listener >= 0 else {
                throw DeploymentError("seccomp_unotify(2) says '\(String(cString: strerror(filter.error)))'")
            }
            try listen(filter.listener)
        } catch {
            outcome = .failure(error)
        }
        threadsTurn.signal()
        ownTurn.wait()
        guard let outcome else { preconditionFailure("the thread has ended") }
        return try outcome.get()
    }

    /// Starts a member's command under the filter. `start` must use no queue, whose new threads would inherit the filter.
    func start(_ member: Int, _ start: @escaping () throws -> ProcessGroup) throws -> ProcessGroup {
        try Self.filtered(watchers.reduce(0) { $0 | $1.watchedCalls }, start: start) { listener in
            try loop.queue.sync {
                listeners.append(listener)
                var slot = 0
                slot = try loop.watch(listener, interest: CLINUX_READABLE) { [self] isReadable, _, _ in
                    if isReadable { return take(from: listener, of: member) }
                    // The descriptor stays open, so that its number isn't used again while a release is due.
                    if Self.hasNoProcesses(listener) { loop.unwatch(listener, slot: slot) }
                }
            }
        }
    }

    /// A listener also reports an error if this program is stopped while the kernel looks at it. That one passes.
    static func hasNoProcesses(_ listener: Int32) -> Bool {
        var state = pollfd(fd: listener, events: 0, revents: 0)
        return poll(&state, 1, 0) > 0 && state.revents & Int16(POLLHUP) != 0
    }

    private func take(from listener: Int32, of member: Int) {
        var facts = cseccomp_call()
        guard cseccomp_next(listener, &facts) == 0 else { return }
        let call = HeldCall(member: member, listener: listener, facts: facts)
        if !watchers.contains(where: { $0.take(call) }) { call.release() }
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
