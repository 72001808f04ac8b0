import ByteCoding
import ProtocolKit
import RESP

/// The commands of Redis that locks need.
///
/// | command | answer |
/// |---|---|
/// | `SET key value NX [PX ms \| EX s]` | `OK`, or null if the key exists |
/// | `GET key` | the value, or null |
/// | `DEL key` | 1, or 0 if there was no such key |
/// | `PEXPIRE key ms` | 1, or 0 if there is no such key |
/// | `PTTL key` | milliseconds until the key expires; -1 if it never does, -2 if there is none |
/// | `EVAL script 1 key value` | deletes the key if it holds the value: 1 or 0 |
/// | `EVAL script 1 key value ms` | sets the key's expiry if it holds the value: 1 or 0 |
/// | `EVAL script 1 key value ms 0` | adds to the key's expiry if it has one and holds the value: 1 or 0 |
/// | `SCRIPT LOAD script`, `EVALSHA digest ...` | the digest of a known script, and its call as above |
public enum RedisLockRequest: Hashable, Sendable {
    /// Sets a key with a time to live, unless it exists.
    case set(key: Bytes, value: Bytes, milliseconds: Int64)
    /// Reads a key.
    case get(key: Bytes)
    /// Deletes a key regardless of its value.
    case delete(key: Bytes)
    /// Sets the expiry of a key regardless of its value.
    case expire(key: Bytes, milliseconds: Int64)
    /// Asks when a key expires.
    case remaining(key: Bytes)
    /// Deletes a key that holds this value.
    case release(key: Bytes, value: Bytes)
    /// Sets the expiry of a key that holds this value.
    case extend(key: Bytes, value: Bytes, milliseconds: Int64)
    /// `EVALSHA` of an unknown digest, which fails. Clients then fall back to `EVAL`.
    case loadedScript
    /// Sets a key that never expires, unless it exists.
    case setLasting(key: Bytes, value: Bytes)
    /// Adds to the expiry of a key that holds this value.
    case prolong(key: Bytes, value: Bytes, milliseconds: Int64)
    /// Asks for the digest of a known script.
    case loadScript(text: Bytes)

    /// Longest key in bytes.
    static let keyLimit = 512
    /// Longest value in bytes.
    static let valueLimit = 128
}

extension RedisLockRequest: ClientRequest {
    public init(_ command: RESPCommand) throws(CommandError) {
        if command.matches("SET") {
            self = try Self.readSet(command)
        } else if command.matches("EVAL") {
            self = try Self.readCall(command, of: command.count >= 2 ? OwnerScript(command[1]) : nil)
        } else if command.matches("GET") {
            self = .get(key: try Self.key(command, of: 2, usage: "GET key"))
        } else if command.matches("DEL") {
            self = .delete(key: try Self.key(command, of: 2, usage: "DEL key"))
        } else if command.matches("PTTL") {
            self = .remaining(key: try Self.key(command, of: 2, usage: "PTTL key"))
        } else if command.matches("PEXPIRE") {
            let key = try Self.key(command, of: 3, usage: "PEXPIRE key milliseconds")
            self = .expire(key: key, milliseconds: try Self.milliseconds(command, 2))
        } else if command.matches("EVALSHA") {
            let script = command.count >= 2 ? OwnerScript(digest: command.text(1)) : nil
            self = script == nil ? .loadedScript : try Self.readCall(command, of: script)
        } else if command.matches("SCRIPT") {
            guard command.count == 3, command.matches("LOAD", at: 1) else {
                throw .wrongArguments(usage: "SCRIPT LOAD script")
            }
            guard OwnerScript(command[2]) != nil else { throw Self.unknownScript }
            self = .loadScript(text: command.bytes(2))
        } else {
            throw .unknownCommand(command.text(0))
        }
    }

    /// `SET key value NX PX ms`, with `EX` for seconds, with `NX` at the end, or without an expiry.
    private static func readSet(_ command: RESPCommand) throws(CommandError) -> Self {
        let isLast = command.count == 6 && command.matches("NX", at: 5)
        let unit = isLast ? 3 : 4
        let isSeconds = command.count == 6 && command.matches("EX", at: unit)
        guard command.count == 4 || isSeconds || (command.count == 6 && command.matches("PX", at: unit)),
            isLast || command.matches("NX", at: 3)
        else { throw .unsupported("this server keeps locks; write SET key value NX PX milliseconds") }
        let key = try bytes(command, 1, "the key", keyLimit)
        let value = try bytes(command, 2, "the value", valueLimit)
        if command.count == 4 { return .setLasting(key: key, value: value) }
        let (milliseconds, overflows) = try milliseconds(command, unit + 1).multipliedReportingOverflow(
            by: isSeconds ? 1000 : 1)
        guard milliseconds > 0, !overflows else { throw .notAnInteger(argument: "the time to live (1 or more)") }
        return .set(key: key, value: value, milliseconds: milliseconds)
    }

    private static var unknownScript: CommandError {
        .unsupported("this server knows two scripts: delete a key, or set its expiry, if it holds the owner's value")
    }

    private static func readCall(_ command: RESPCommand, of script: OwnerScript?) throws(CommandError) -> Self {
        guard let script else { throw unknownScript }
        guard (script == .release ? 5...5 : 6...7).contains(command.count), command.integer(2) == 1 else {
            throw .wrongArguments(usage: "EVAL script 1 key value, and milliseconds to extend")
        }
        let key = try bytes(command, 3, "the key", keyLimit)
        let value = try bytes(command, 4, "the value", valueLimit)
        if script == .release { return .release(key: key, value: value) }
        let milliseconds = try milliseconds(command, 5)
        return command.count == 7 && command.matches("0", at: 6)
            ? .prolong(key: key, value: value, milliseconds: milliseconds)
            : .extend(key: key, value: value, milliseconds: milliseconds)
    }

    /// The key of a command that must have `count` words.
    private static func key(
        _ command: RESPCommand, of count: Int, usage: StaticString
    ) throws(CommandError) -> Bytes {
        guard command.count == count else { throw .wrongArguments(usage: usage) }
        return try bytes(command, 1, "the key", keyLimit)
    }

    private static func bytes(
        _ command: RESPCommand, _ index: Int, _ what: StaticString, _ limit: Int
    ) throws(CommandError) -> Bytes {
        guard command[index].count <= limit else { throw .tooLong(what: what, limit: limit) }
        return command.bytes(index)
    }

    private static func milliseconds(_ command: RESPCommand, _ index: Int) throws(CommandError) -> Int64 {
        guard let number = command.integer(index) else { throw .notAnInteger(argument: "the time to live") }
        return number
    }

    public func encode(into writer: inout ByteWriter) {
        switch self {
        case .set(let key, let value, let milliseconds):
            writer.beginCommand("SET", words: 6, key: key)
            writer.writeBulk(value)
            writer.writeBulk(literal: "NX")
            writer.writeBulk(literal: "PX")
            writer.writeBulk(decimal: Int(milliseconds))
        case .get(let key): writer.beginCommand("GET", words: 2, key: key)
        case .delete(let key): writer.beginCommand("DEL", words: 2, key: key)
        case .remaining(let key): writer.beginCommand("PTTL", words: 2, key: key)
        case .expire(let key, let milliseconds):
            writer.beginCommand("PEXPIRE", words: 3, key: key)
            writer.writeBulk(decimal: Int(milliseconds))
        case .release(let key, let value): writer.write(.release, words: 5, key, value)
        case .extend(let key, let value, let milliseconds):
            writer.write(.extend, words: 6, key, value)
            writer.writeBulk(decimal: Int(milliseconds))
        case .prolong(let key, let value, let milliseconds):
            writer.write(.extend, words: 7, key, value)
            writer.writeBulk(decimal: Int(milliseconds))
            writer.writeBulk(literal: "0")
        case .setLasting(let key, let value):
            writer.beginCommand("SET", words: 4, key: key)
            writer.writeBulk(value)
            writer.writeBulk(literal: "NX")
        case .loadScript(let text):
            writer.beginCommand("SCRIPT", words: 3, key: "LOAD")
            writer.writeBulk(text)
        case .loadedScript: writer.beginCommand("EVALSHA", words: 2, key: Bytes())
        }
    }
}

extension ByteWriter {
    /// Appends a command up to its key.
    fileprivate mutating func beginCommand(_ name: StaticString, words: Int, key: Bytes) {
        writeArrayHeader(words)
        writeBulk(literal: name)
        writeBulk(key)
    }

    /// Appends the call of a script up to the value.
    fileprivate mutating func write(_ script: OwnerScript, words: Int, _ key: Bytes, _ value: Bytes) {
        writeArrayHeader(words)
        writeBulk(literal: "EVAL")
        writeBulk(literal: script.text)
        writeBulk(literal: "1")
        writeBulk(key)
        writeBulk(value)
    }
}
