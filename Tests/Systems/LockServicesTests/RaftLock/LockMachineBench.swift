import ByteCoding
import Locks
import ProtocolKit

@testable import LockServices

/// One replica of replicated locks, which applies one command after the other.
final class LockMachineBench {
    var machine: LockMachine
    var index = UInt64(0)

    init(queueLimit: UInt32 = 10_000, fault: RaftLockFault? = nil) {
        machine = LockMachine(rules: .init(queueLimit: queueLimit, fault: fault))
    }

    /// Another replica in the same state.
    func copy() -> LockMachineBench {
        let copy = LockMachineBench()
        (copy.machine, copy.index) = (machine, index)
        return copy
    }

    static func name(_ text: String) -> ShortName { Array(text.utf8).withUnsafeBytes { ShortName($0) }! }

    @discardableResult
    func apply(_ command: RaftLockCommand) -> RaftLockResponse {
        index += 1
        return machine.apply(RaftLockRequest(command).payload, at: LogIndex(index))
    }

    func open(timeoutMilliseconds: UInt32 = 1_000) -> SessionID {
        guard case .number(let id) = apply(.open(timeoutMilliseconds: timeoutMilliseconds)) else { return .none }
        return SessionID(UInt64(id))
    }

    /// Requests a lock in a session, by default as request number 1.
    @discardableResult
    func lock(
        _ name: String, _ session: SessionID, number: UInt64 = 1, lease: UInt32 = 100, isShared: Bool = false
    ) -> RaftLockResponse {
        let (name, owner) = (Self.name(name), Self.name("owner"))
        let request =
            isShared
            ? LockRequest.acquireShared(name: name, owner: owner, leaseMilliseconds: lease)
            : LockRequest.acquire(name: name, owner: owner, leaseMilliseconds: lease)
        return apply(.lock(request, session: session, number: number))
    }

    @discardableResult
    func unlock(_ name: String, token: UInt64) -> RaftLockResponse {
        apply(
            .lock(.release(name: Self.name(name), owner: Self.name("owner"), token: token), session: .none, number: 0))
    }

    /// Whether the resource accepts a write.
    func write(_ name: String, token: UInt64) -> Bool {
        let write = LockRequest.fencedWrite(name: Self.name(name), token: token)
        guard case .number(let decision) = apply(.lock(write, session: .none, number: 0)) else { return false }
        return decision > 0
    }

    /// Advances replicated time.
    func wait(_ milliseconds: UInt64) {
        machine.advance(toReplicatedMilliseconds: machine.replicatedMilliseconds + milliseconds)
    }

    /// The sessions that got a grant since the last call, with the largest token of each.
    func told() -> [SessionID: UInt64] {
        var told: [SessionID: UInt64] = [:]
        for notice in machine.takeNotices() {
            told[notice.session] = max(told[notice.session] ?? 0, notice.notice.token ?? 0)
        }
        return told
    }

    /// The same state, written to a snapshot and read back.
    func restored(chunkBytes: Int = 64) throws -> LockMachine {
        var snapshot = machine.snapshot()
        var copy = LockMachine()
        while let chunk = snapshot.nextChunk(bytes: chunkBytes) { try copy.restore(chunk: chunk) }
        return copy
    }
}

extension RaftLockResponse {
    /// The token of a grant.
    var token: UInt64? {
        if case .granted(let grant, _) = self { grant.token } else { nil }
    }
}
