import ByteCoding
import ProtocolKit

/// A server with the part of Redis that locks need: keys that one client can write, that expire, and that only their
/// owner deletes.
///
/// It doesn't know other servers. Like Redis it has no locks, only keys: the algorithms are in the clients.
///
/// - **Expiry** is by the wall clock, as in Redis. A clock that jumps forward ends locks early (Kleppmann 2016, "How to
///   do distributed locking").
/// - **After a restart** a server that has lost its keys would grant locks that others still hold. ``RestartRule`` has
///   the ways to avoid that. A server that keeps a log also waits if it finds the log empty, since its disk may be a
///   new one.
public struct RedisLockServer: ProtocolNode, Sendable {
    /// The server has no peers.
    public typealias Message = NoPeerMessage
    public typealias Request = RedisLockRequest
    public typealias Response = RedisLockResponse

    private let settings: RedisLockServerOptions
    private var keys = ExpiringKeys()
    private var journal = KeyJournal()
    /// The monotonic time until which all requests are refused.
    private var silentUntil = UInt64(0)

    init(settings: RedisLockServerOptions) {
        self.settings = settings
    }

    public mutating func step(
        _ input: Input<RedisLockServer>, at now: Now, effects: inout Effects<RedisLockServer>
    ) {
        switch input {
        case .request(let request, let token): handle(request, token, now, &effects)
        case .start(let recovery): start(recovery, now, &effects)
        case .clientGone, .timer, .persisted, .message, .linkUp, .linkDown, .snapshotRead, .passEnded: break
        }
    }

    private mutating func start(_ recovery: Recovery, _ now: Now, _ effects: inout Effects<RedisLockServer>) {
        if settings.restart == .log {
            do throws(WireError) {
                try journal.recover(recovery.log, into: &keys, at: now.wall)
            } catch {
                return effects.halt("the log of keys is unreadable: \(error)")
            }
            if !recovery.log.isEmpty { effects.count(.recovered) }
        }
        let hasForgotten = recovery.isReplacement || recovery.incarnation > 1
        guard settings.restart != .forget, hasForgotten, settings.restart == .delay || recovery.log.isEmpty else {
            return
        }
        // Add 1 % for clock drift.
        silentUntil = now.monotonic + settings.longestLease + settings.longestLease / 100
    }

    private mutating func handle(
        _ request: RedisLockRequest, _ token: RequestToken, _ now: Now, _ effects: inout Effects<RedisLockServer>
    ) {
        guard now.monotonic >= silentUntil else {
            let left = (silentUntil - now.monotonic) / 1_000_000
            return effects.reply(
                .failure("LOADING locks granted before the restart may be held for another \(left) ms, try again"),
                to: token)
        }
        switch request {
        case .set(let key, let value, let milliseconds): set(key, value, milliseconds, token, now, &effects)
        case .setLasting(let key, let value): set(key, value, nil, token, now, &effects)
        case .get(let key):
            let entry = keys.value(of: key, at: now.wall)
            effects.reply(entry.map { .value($0.value) } ?? .absent, to: token)
        case .remaining(let key):
            effects.reply(.number(millisecondsLeft(of: key, now)), to: token)
        case .prolong(let key, let value, let milliseconds):
            let left = millisecondsLeft(of: key, now)
            guard left >= 0 else { return effects.reply(.number(0), to: token) }
            expire(key, value, left + min(milliseconds, .max - left), token, now, &effects)
        case .loadScript(let text):
            effects.reply(text.withUnsafeBytes(OwnerScript.digest(of:)).map { .value(Bytes($0)) } ?? .absent, to: token)
        case .delete(let key): remove(key, ifHolding: nil, token, now, &effects)
        case .release(let key, let value): remove(key, ifHolding: value, token, now, &effects)
        case .expire(let key, let milliseconds): expire(key, nil, milliseconds, token, now, &effects)
        case .extend(let key, let value, let milliseconds): expire(key, value, milliseconds, token, now, &effects)
        case .loadedScript:
            effects.reply(.failure("NOSCRIPT no such script is loaded here, send its text with EVAL"), to: token)
        }
    }

    /// A key's time to live, as `PTTL` answers it.
    private mutating func millisecondsLeft(of key: Bytes, _ now: Now) -> Int64 {
        guard let expiry = keys.value(of: key, at: now.wall)?.expiry else { return -2 }
        return expiry == ExpiringValue.never ? -1 : Int64((expiry - now.wall) / 1_000_000)
    }

    /// - Parameter milliseconds: the time to live; nil for a key that never expires.
    private mutating func set(
        _ key: Bytes, _ value: Bytes, _ milliseconds: Int64?, _ token: RequestToken, _ now: Now,
        _ effects: inout Effects<RedisLockServer>
    ) {
        guard let lease = lease(milliseconds ?? 0, token, &effects) else { return }
        guard keys.value(of: key, at: now.wall) == nil else { return effects.reply(.absent, to: token) }
        guard keys.hasRoom(now) else {
            effects.count(.refused)
            return effects.reply(.failure("OOM this server has \(ExpiringKeys.limit) keys, no more fit"), to: token)
        }
        effects.count(.lockGranted)
        let expiry = milliseconds == nil ? ExpiringValue.never : now.wall + lease
        write(key, ExpiringValue(value: value, expiry: expiry), .done, token, now, &effects)
    }

    /// Converts a time to live to nanoseconds, or refuses the request if it is too long.
    private func lease(
        _ milliseconds: Int64, _ token: RequestToken, _ effects: inout Effects<RedisLockServer>
    ) -> UInt64? {
        let longest = settings.longestLease / 1_000_000
        if milliseconds <= Int64(longest) { return UInt64(max(0, milliseconds)) * 1_000_000 }
        effects.reply(
            .failure("ERR no key lives longer than \(longest) ms here; the server's option longest-lease sets that"),
            to: token)
        return nil
    }

    private mutating func write(
        _ key: Bytes, _ entry: ExpiringValue, _ answer: RedisLockResponse, _ token: RequestToken, _ now: Now,
        _ effects: inout Effects<RedisLockServer>
    ) {
        keys.set(key, entry)
        let ticket = settings.restart == .log ? journal.set(key, entry, at: now.wall, &effects) : .none
        effects.reply(answer, to: token, after: ticket)
    }

    /// Deletes a key. If a value is given, the key must hold it.
    ///
    /// The answer doesn't wait for the disk: if a crash undoes the deletion, the key still expires.
    private mutating func remove(
        _ key: Bytes, ifHolding value: Bytes?, _ token: RequestToken, _ now: Now,
        _ effects: inout Effects<RedisLockServer>
    ) {
        guard let entry = keys.value(of: key, at: now.wall), value.map({ $0 == entry.value }) ?? true else {
            return effects.reply(.number(0), to: token)
        }
        keys.remove(key)
        if settings.restart == .log { journal.remove(key, at: now.wall, &effects) }
        effects.reply(.number(1), to: token)
    }

    /// Sets a key's expiry. If a value is given, the key must hold it. An expiry that isn't in the future deletes the
    /// key.
    private mutating func expire(
        _ key: Bytes, _ value: Bytes?, _ milliseconds: Int64, _ token: RequestToken, _ now: Now,
        _ effects: inout Effects<RedisLockServer>
    ) {
        guard let lease = lease(milliseconds, token, &effects) else { return }
        guard lease > 0 else { return remove(key, ifHolding: value, token, now, &effects) }
        guard var entry = keys.value(of: key, at: now.wall), value.map({ $0 == entry.value }) ?? true else {
            return effects.reply(.number(0), to: token)
        }
        entry.expiry = now.wall + lease
        write(key, entry, .number(1), token, now, &effects)
    }

    /// The server's state, for `INFO`. All servers are equal.
    public var status: NodeStatus {
        NodeStatus(role: "redis-lock", isLeader: true, facts: [("keys", "\(keys.count)")])
    }
}
