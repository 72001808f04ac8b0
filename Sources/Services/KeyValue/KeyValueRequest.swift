import ProtocolKit
import ByteCoding
import RESP

/// A key-value command in its binary form for log and wire. It is encoded once, on entering the cluster.
public struct KeyValueRequest: Hashable, Sendable {
    public let payload: Bytes

    /// Wraps a payload without validating it.
    @inlinable
    public init(payload: Bytes) {
        self.payload = payload
    }

    /// Whether it only reads.
    @inlinable
    public var isRead: Bool { !payload.isEmpty && payload[0] == CommandTag.get }

    /// Encodes a command.
    public init(_ command: __shared KeyValueCommand) {
        switch command {
        case .get(let key):
            if let whole = key.preceded(by: Self.headerBytes), Self.begins(whole, CommandTag.get, key) {
                self.init(payload: whole)
            } else {
                self.init(CommandTag.get, key)
            }
        case .put(let key, let value):
            if let laidOut = Self.laidOut(key, value) {
                self.init(payload: laidOut)
            } else {
                self.init(CommandTag.put, key, value)
            }
        case .delete(let key): self.init(CommandTag.delete, key)
        case .compareAndSet(let key, nil, let value): self.init(CommandTag.putIfAbsent, key, value)
        case .compareAndSet(let key, let expected?, let value):
            self.init(CommandTag.compareAndSet, key, expected, value)
        case .increment(let key, let delta):
            self.init(CommandTag.increment, key, Bytes(withUnsafeBytes(of: delta.littleEndian) { Array($0) }))
        case .append(let key, let value): self.init(CommandTag.append, key, value)
        }
    }

    /// Appends a get request's header and a key, and returns the key's offset. Encoding a get of that slice then needs
    /// no copy.
    static func layOutGet(in memory: inout [UInt8], key appendKey: (inout [UInt8]) -> Void) -> Int {
        let start = memory.count + headerBytes
        memory.append(contentsOf: [CommandTag.get, 0, 0, 0, 0])
        appendKey(&memory)
        memory.withUnsafeMutableBufferPointer { writeHeader(CommandTag.get, $0.count - start, at: start, in: $0) }
        return start
    }

    /// Creates a put that is laid out so that encoding it needs no copy. Its value is `filling`, until `change` writes to it.
    @inline(__always)
    static func put(
        key: UnsafeRawBufferPointer, valueBytes: Int, filling: UInt8,
        _ change: (UnsafeMutableBufferPointer<UInt8>) -> Void
    ) -> KeyValueCommand {
        let start = headerBytes + key.count
        var request = allocate(start + valueBytes, filling: filling)
        request.withUnsafeMutableBufferPointer { memory in
            writeHeader(CommandTag.put, key.count, at: headerBytes, in: memory)
            UnsafeMutableRawBufferPointer(rebasing: UnsafeMutableRawBufferPointer(memory)[headerBytes..<start])
                .copyMemory(from: key)
            change(UnsafeMutableBufferPointer(rebasing: memory[start...]))
        }
        let whole = Bytes(request)
        return .put(key: whole[headerBytes..<start], value: whole[start..<whole.count])
    }

    /// The tag and the key's length.
    private static var headerBytes: Int { 5 }

    /// Writes tag and key's length ahead of a key.
    private static func writeHeader(
        _ tag: UInt8, _ keyCount: Int, at start: Int, in memory: UnsafeMutableBufferPointer<UInt8>
    ) {
        memory[start - headerBytes] = tag
        for place in 0..<4 {
            memory[start - headerBytes + 1 + place] = UInt8(truncatingIfNeeded: keyCount >> (8 * place))
        }
    }

    /// Whether `whole` starts with the request header for this tag and this key's length.
    private static func begins(_ whole: Bytes, _ tag: UInt8, _ key: Bytes) -> Bool {
        whole.withUnsafeBytes { region in
            region[0] == tag
                && UInt32(littleEndian: region.loadUnaligned(fromByteOffset: 1, as: UInt32.self)) == UInt32(key.count)
        }
    }

    /// The encoded request around a key and value from ``put(key:valueBytes:filling:_:)``; nil for any others.
    private static func laidOut(_ key: Bytes, _ value: Bytes) -> Bytes? {
        guard let whole = key.joined(to: value, before: headerBytes), begins(whole, CommandTag.put, key) else {
            return nil
        }
        return whole
    }

    private init(_ tag: UInt8, _ key: Bytes, _ first: Bytes = Bytes(), _ second: Bytes? = nil) {
        payload = key.withUnsafeBytes { key in
            first.withUnsafeBytes { first in
                guard let second else { return Self.code(tag, key: key, tail: first) }
                return second.withUnsafeBytes { Self.code(tag, key: key, middle: first, tail: $0) }
            }
        }
    }

    /// The other initialisers of `Array` aren't specialised, and take 500 instructions.
    @inline(__always)
    private static func allocate(_ count: Int, filling: UInt8) -> [UInt8] {
        Array(repeatElement(filling, count: count))
    }

    /// Lays a command out in one allocation.
    @usableFromInline
    static func code(
        _ tag: UInt8, key: UnsafeRawBufferPointer, middle: UnsafeRawBufferPointer? = nil, tail: UnsafeRawBufferPointer
    ) -> Bytes {
        let middleStart = headerBytes + key.count + 4
        let tailStart = middle.map { middleStart + $0.count } ?? middleStart - 4
        var bytes = allocate(tailStart + tail.count, filling: 0)
        bytes.withUnsafeMutableBytes { memory in
            func copy(_ part: UnsafeRawBufferPointer, to start: Int) {
                UnsafeMutableRawBufferPointer(rebasing: memory[start...]).copyMemory(from: part)
            }
            memory[0] = tag
            memory.storeBytes(of: UInt32(key.count).littleEndian, toByteOffset: 1, as: UInt32.self)
            copy(key, to: headerBytes)
            if let middle {
                memory.storeBytes(of: UInt32(middle.count).littleEndian, toByteOffset: middleStart - 4, as: UInt32.self)
                copy(middle, to: middleStart)
            }
            copy(tail, to: tailStart)
        }
        return Bytes(bytes)
    }
}

extension KeyValueRequest: ServiceRequest {
    public typealias Operation = KeyValueCommand
    public typealias Response = KeyValueResponse

    /// Opens a session.
    public static var openSession: KeyValueRequest? { KeyValueRequest(CommandTag.openSession, Bytes()) }

    /// The session whose ID the response contains.
    public static func session(openedBy response: KeyValueResponse) -> SessionID? {
        if case .integer(let id) = response, id > 0 { SessionID(UInt64(id)) } else { nil }
    }
}

extension KeyValueRequest: PrefixedRequest {
    /// Reads `GET`, `SET`, `DEL`, `CAS key expected new`, `SETNX`, `INCR`, `INCRBY`, `DECR`, `DECRBY`, `APPEND`, `SESSION.OPEN`,
    /// or any of them after `SESSION id sequence acknowledged-below`.
    @inlinable
    public init(_ command: RESPCommand) throws(CommandError) {
        if command.matches("SESSION") {
            let stamp = try SessionStamp(command)
            self = try KeyValueRequest(command, from: SessionStamp.words).stamped(stamp)
        } else {
            try self.init(command, from: 0)
        }
    }

    /// Reads any command but a stamped one, from an argument on.
    public init(_ command: RESPCommand, from base: Int) throws(CommandError) {
        let arguments = command.count - base
        guard arguments > 0 else { throw .wrongArguments(usage: "a command is missing") }
        if command.matches("SET", at: base) {
            guard arguments == 3 else { throw .wrongArguments(usage: "SET key value") }
            try self.init(CommandTag.put, command, key: base + 1, value: base + 2)
        } else if command.matches("GET", at: base) {
            guard arguments == 2 else { throw .wrongArguments(usage: "GET key") }
            try self.init(CommandTag.get, command, key: base + 1, value: nil)
        } else if command.matches("DEL", at: base) {
            guard arguments == 2 else { throw .wrongArguments(usage: "DEL key") }
            try self.init(CommandTag.delete, command, key: base + 1, value: nil)
        } else if command.matches("APPEND", at: base) {
            guard arguments == 3 else { throw .wrongArguments(usage: "APPEND key value") }
            try self.init(CommandTag.append, command, key: base + 1, value: base + 2)
        } else if command.matches("SETNX", at: base) {
            guard arguments == 3 else { throw .wrongArguments(usage: "SETNX key value") }
            try self.init(CommandTag.putIfAbsent, command, key: base + 1, value: base + 2)
        } else if command.matches("CAS", at: base) {
            guard arguments == 4 else { throw .wrongArguments(usage: "CAS key expected new") }
            try self.init(CommandTag.compareAndSet, command, key: base + 1, middle: base + 2, value: base + 3)
        } else if command.matches("SESSION.OPEN", at: base) {
            guard arguments == 1 else { throw .wrongArguments(usage: "SESSION.OPEN") }
            self.init(CommandTag.openSession, Bytes())
        } else {
            try self.init(counting: command, from: base)
        }
    }

    private init(counting command: RESPCommand, from base: Int) throws(CommandError) {
        let arguments = command.count - base
        let delta: Int64
        if command.matches("INCR", at: base) || command.matches("DECR", at: base) {
            guard arguments == 2 else { throw .wrongArguments(usage: "INCR key, DECR key") }
            delta = command.matches("INCR", at: base) ? 1 : -1
        } else if command.matches("INCRBY", at: base) {
            guard arguments == 3 else { throw .wrongArguments(usage: "INCRBY key increment") }
            guard let number = command.integer(base + 2) else { throw .notAnInteger(argument: "increment") }
            delta = number
        } else if command.matches("DECRBY", at: base) {
            guard arguments == 3 else { throw .wrongArguments(usage: "DECRBY key decrement") }
            guard let number = command.integer(base + 2), number != .min else {
                throw .notAnInteger(argument: "decrement")
            }
            delta = -number
        } else {
            throw .unknownCommand(command.text(base))
        }
        guard command[base + 1].count <= KeyValueLimits.keyBytes else {
            throw .tooLong(what: "key", limit: KeyValueLimits.keyBytes)
        }
        self.init(.increment(key: command.bytes(base + 1), by: delta))
    }

    @inlinable
    init(
        _ tag: UInt8, _ command: RESPCommand, key: Int, middle: Int? = nil, value: Int?
    ) throws(CommandError) {
        let keyRegion = command[key]
        guard keyRegion.count <= KeyValueLimits.keyBytes else {
            throw .tooLong(what: "key", limit: KeyValueLimits.keyBytes)
        }
        let tail = value.map { command[$0] } ?? UnsafeRawBufferPointer(start: nil, count: 0)
        let middleRegion = middle.map { command[$0] }
        guard tail.count <= KeyValueLimits.valueBytes, (middleRegion?.count ?? 0) <= KeyValueLimits.valueBytes else {
            throw .tooLong(what: "value", limit: KeyValueLimits.valueBytes)
        }
        payload = Self.code(tag, key: keyRegion, middle: middleRegion, tail: tail)
    }

    public func encode(into writer: inout ByteWriter) {
        encode(into: &writer, behind: 0) { _ in }
    }

    /// Appends the command after `count` arguments, which `prefix` writes.
    public func encode(into writer: inout ByteWriter, behind count: Int, _ prefix: (inout ByteWriter) -> Void) {
        payload.withUnsafeBytes { region in
            if count == 0, writer.writeWithoutStamp(region) { return }
            guard let view = KeyValueView(region), let arguments = view.argumentCount else { return }
            writer.writeArrayHeader(count + arguments)
            prefix(&writer)
            view.stamp?.encode(into: &writer)
            switch view.tag {
            case CommandTag.get: writer.writeCommand("GET", view)
            case CommandTag.put: writer.writeCommand("SET", view, view.tail)
            case CommandTag.delete: writer.writeCommand("DEL", view)
            case CommandTag.append: writer.writeCommand("APPEND", view, view.tail)
            case CommandTag.putIfAbsent: writer.writeCommand("SETNX", view, view.tail)
            case CommandTag.compareAndSet:
                guard let pair = view.pair else { return }
                writer.writeCommand("CAS", view, pair.expected, pair.value)
            case CommandTag.increment:
                writer.writeCommand("INCRBY", view)
                writer.writeBulk(decimal: Int(view.delta ?? 0))
            default: writer.writeBulk(literal: "SESSION.OPEN")
            }
        }
    }
}

extension KeyValueView {
    /// How many arguments the command has, its stamp's included; nil if it can't be written.
    fileprivate var argumentCount: Int? {
        let stampCount = stamp == nil ? 0 : SessionStamp.words
        switch tag {
        case CommandTag.get, CommandTag.delete: return stampCount + 2
        case CommandTag.put, CommandTag.append, CommandTag.putIfAbsent, CommandTag.increment: return stampCount + 3
        case CommandTag.compareAndSet: return pair == nil ? nil : stampCount + 4
        case CommandTag.openSession: return stampCount + 1
        default: return nil
        }
    }
}

extension ByteWriter {
    /// Writes a get or a put without a stamp, which is almost all that a load sends.
    ///
    /// - Returns: false for other commands.
    @inline(__always)
    fileprivate mutating func writeWithoutStamp(_ region: UnsafeRawBufferPointer) -> Bool {
        guard region.count >= 5, region[0] == CommandTag.get || region[0] == CommandTag.put else { return false }
        let keyEnd = 5 + Int(UInt32(littleEndian: region.loadUnaligned(fromByteOffset: 1, as: UInt32.self)))
        guard keyEnd <= region.count else { return false }
        let isPut = region[0] == CommandTag.put
        writeGetOrPut(key: UnsafeRawBufferPointer(rebasing: region[5..<keyEnd]), isPut: isPut)
        if isPut { writeBulk(region: UnsafeRawBufferPointer(rebasing: region[keyEnd...])) }
        return true
    }

    /// Writes a get, or a put up to its value.
    @inline(__always)
    mutating func writeGetOrPut(key: UnsafeRawBufferPointer, isPut: Bool) {
        if isPut { write(literal: "*3\r\n$3\r\nSET\r\n") } else { write(literal: "*2\r\n$3\r\nGET\r\n") }
        writeBulk(region: key)
    }

    fileprivate mutating func writeCommand(
        _ name: StaticString, _ view: KeyValueView, _ value: UnsafeRawBufferPointer? = nil,
        _ second: UnsafeRawBufferPointer? = nil
    ) {
        writeBulk(literal: name)
        writeBulk(region: view.key)
        if let value { writeBulk(region: value) }
        if let second { writeBulk(region: second) }
    }
}
