import ByteCoding
import ProtocolKit
import RESP

/// A client's request to a node of a lock service.
///
/// Commands and their answers:
/// - `LOCK name owner lease-ms`: an array of token, arrival and microseconds waited, once granted; null when cancelled.
/// - `RLOCK name owner lease-ms`: the same; others that ask with `RLOCK` may hold the lock at the same time.
/// - `TRYLOCK name owner lease-ms`: the same array at once, or null if another holds the lock or waits for it.
/// - `RENEW name owner token lease-ms`: 1 when the lock is the owner's under this token: its lease restarts; else 0.
/// - `UNLOCK name owner token`: 1 when the lock was the owner's under this token, else 0.
/// - `CANCEL name owner`: 1 when a wait or grant of this owner and connection was cancelled, else 0.
/// - `FENCEDSET name token`: the number of the guarded resource's decision; negative when it refused a stale token.
///
/// Names and owners have 1 to 23 bytes. A lock isn't reentrant: an owner that asks again waits behind itself.
public enum LockRequest: Hashable, Sendable {
    /// Waits for a lock and takes it.
    case acquire(name: ShortName, owner: ShortName, leaseMilliseconds: UInt32)
    /// Waits for a lock and acquires it in shared mode.
    case acquireShared(name: ShortName, owner: ShortName, leaseMilliseconds: UInt32)
    /// Takes a lock if it is free.
    case tryAcquire(name: ShortName, owner: ShortName, leaseMilliseconds: UInt32)
    /// Renews the lease of a hold.
    case renew(name: ShortName, owner: ShortName, token: UInt64, leaseMilliseconds: UInt32)
    /// Releases a lock.
    case release(name: ShortName, owner: ShortName, token: UInt64)
    /// Ends the holds and waits of an owner on this connection. A client sends it after a time-out, so that a late
    /// grant doesn't block the lock until its lease ends.
    case cancel(name: ShortName, owner: ShortName)
    /// Writes to the resource that the lock guards.
    case fencedWrite(name: ShortName, token: UInt64)
}

extension LockRequest {
    /// Longest lease in milliseconds: one hour.
    public static let longestLeaseMilliseconds: UInt32 = LockService.longestLeaseMilliseconds
}

extension LockRequest: ClientRequest {
    public init(_ command: RESPCommand) throws(CommandError) { try self.init(command, from: 0) }

    /// Parses a command that is embedded in a longer one, starting at argument `base`.
    package init(_ command: RESPCommand, from base: Int) throws(CommandError) {
        guard command.count > base else { throw .wrongArguments(usage: "a command is missing") }
        let arguments = Arguments(command: command, base: base)
        if command.matches("LOCK", at: base) {
            try arguments.expect(4, "LOCK name owner lease-ms")
            self = .acquire(
                name: try arguments.name(1), owner: try arguments.name(2), leaseMilliseconds: try arguments.lease(3))
        } else if command.matches("UNLOCK", at: base) {
            try arguments.expect(4, "UNLOCK name owner token")
            self = .release(name: try arguments.name(1), owner: try arguments.name(2), token: try arguments.token(3))
        } else if command.matches("FENCEDSET", at: base) {
            try arguments.expect(3, "FENCEDSET name token")
            self = .fencedWrite(name: try arguments.name(1), token: try arguments.token(2))
        } else if command.matches("CANCEL", at: base) {
            try arguments.expect(3, "CANCEL name owner")
            self = .cancel(name: try arguments.name(1), owner: try arguments.name(2))
        } else if command.matches("RLOCK", at: base) {
            try arguments.expect(4, "RLOCK name owner lease-ms")
            self = .acquireShared(
                name: try arguments.name(1), owner: try arguments.name(2), leaseMilliseconds: try arguments.lease(3))
        } else if command.matches("TRYLOCK", at: base) {
            try arguments.expect(4, "TRYLOCK name owner lease-ms")
            self = .tryAcquire(
                name: try arguments.name(1), owner: try arguments.name(2), leaseMilliseconds: try arguments.lease(3))
        } else if command.matches("RENEW", at: base) {
            try arguments.expect(5, "RENEW name owner token lease-ms")
            self = .renew(
                name: try arguments.name(1), owner: try arguments.name(2), token: try arguments.token(3),
                leaseMilliseconds: try arguments.lease(4))
        } else {
            throw .unknownCommand(command.text(base))
        }
    }

    /// A command's arguments, counted from its name.
    private struct Arguments {
        let command: RESPCommand
        let base: Int

        func expect(_ count: Int, _ usage: StaticString) throws(CommandError) {
            guard command.count - base == count else { throw .wrongArguments(usage: usage) }
        }

        func name(_ index: Int) throws(CommandError) -> ShortName {
            let region = command[base + index]
            guard let name = ShortName(region) else {
                if region.isEmpty { throw .wrongArguments(usage: "names and owners have 1 to 23 bytes") }
                throw .tooLong(what: "the name", limit: ShortName.limit)
            }
            return name
        }

        func token(_ index: Int) throws(CommandError) -> UInt64 {
            guard let token = command.integer(base + index), token >= 0 else { throw .notAnInteger(argument: "token") }
            return UInt64(token)
        }

        func lease(_ index: Int) throws(CommandError) -> UInt32 {
            guard let lease = command.integer(base + index), lease > 0,
                lease <= Int64(LockRequest.longestLeaseMilliseconds)
            else {
                throw .notAnInteger(argument: "lease-ms (1 to 3600000)")
            }
            return UInt32(lease)
        }
    }

    public func encode(into writer: inout ByteWriter) {
        writer.writeArrayHeader(wordCount)
        encodeWords(into: &writer)
    }

    /// Number of words, the command's name included.
    package var wordCount: Int {
        switch self {
        case .acquire, .acquireShared, .tryAcquire, .release: 4
        case .renew: 5
        case .cancel, .fencedWrite: 3
        }
    }

    /// Appends the words without the array header.
    package func encodeWords(into writer: inout ByteWriter) {
        switch self {
        case .acquire(let name, let owner, let lease): writer.write("LOCK", name, owner, UInt64(lease))
        case .acquireShared(let name, let owner, let lease): writer.write("RLOCK", name, owner, UInt64(lease))
        case .tryAcquire(let name, let owner, let lease): writer.write("TRYLOCK", name, owner, UInt64(lease))
        case .renew(let name, let owner, let token, let lease):
            writer.write("RENEW", name, owner, token)
            writer.writeBulk(decimal: Int(lease))
        case .release(let name, let owner, let token): writer.write("UNLOCK", name, owner, token)
        case .cancel(let name, let owner): writer.write("CANCEL", name, owner)
        case .fencedWrite(let name, let token): writer.write("FENCEDSET", name, nil, token)
        }
    }
}

extension ByteWriter {
    /// Appends the words of a command.
    fileprivate mutating func write(
        _ command: StaticString, _ name: ShortName, _ owner: ShortName? = nil, _ number: UInt64? = nil
    ) {
        writeBulk(literal: command)
        writeBulk(name)
        if let owner { writeBulk(owner) }
        if let number { writeBulk(decimal: Int(clamping: number)) }
    }
}
