import ByteCoding
import ProtocolKit
import RESP
import Synchronization
import Workload

/// The kinds, keys and values of a load. All its users share one, which keeps each user's own state small.
@usableFromInline
final class KeyValueLayout: Sendable {
    /// In the order of ``KeyValueService/kinds``.
    enum Kind: Int {
        case get, put, delete, compareAndSet, increment, append
    }

    private static let latest = Mutex<KeyValueLayout?>(nil)

    let options: WorkloadOptions
    /// The kind at each place of the mix.
    let kinds: [Kind]
    /// Nil if the mix has several.
    let onlyKind: Kind?
    /// The key spaces that the mix writes to, for reads to choose from.
    let spaces: [KeyValueNaming.Space]
    let registers: KeyNames
    let counters: KeyNames
    let lists: KeyNames
    /// The template for values, if all have the same size.
    private let template: [UInt8]?
    /// The template as a bulk string of the Redis protocol; empty without one.
    private let blankValue: Bytes

    /// The layout for these options. The last one is reused, also under another seed.
    static func of(_ options: WorkloadOptions) -> KeyValueLayout {
        var options = options
        options.seed = 0
        return latest.withLock { latest in
            let layout = latest.flatMap { $0.options == options ? $0 : nil } ?? KeyValueLayout(options)
            latest = layout
            return layout
        }
    }

    private init(_ options: WorkloadOptions) {
        let kinds = options.mix.kinds.compactMap { KeyValueService.kinds.firstIndex(of: $0).flatMap(Kind.init) }
        precondition(kinds.count == options.mix.kinds.count, "the mix was checked against the service's kinds")
        let (spaces, prefix) = (Self.spaces(writtenBy: kinds), options.prefixBytes)
        (self.options, self.kinds, self.spaces) = (options, kinds, spaces)
        onlyKind = kinds.count == 1 ? kinds[0] : nil
        registers = .of(.register, count: spaces.contains(.register) ? options.keyCount : 0, prefix: prefix)
        counters = .of(.counter, count: spaces.contains(.counter) ? options.keyCount : 0, prefix: prefix)
        lists = .of(.list, count: spaces.contains(.list) ? options.keyCount : 0, prefix: prefix)
        template = if case .fixed(let size) = options.valueSize { KeyValueNaming.template(size: size) } else { nil }
        var writer = ByteWriter(capacity: 64)
        if let template, kinds.contains(.put) {
            writer.writeBulkHeader(template.count)
            template.withUnsafeBytes { writer.write(raw: $0) }
            writer.writeLineEnd()
        }
        blankValue = writer.bytes()
    }

    private static func spaces(writtenBy kinds: [Kind]) -> [KeyValueNaming.Space] {
        var spaces: [KeyValueNaming.Space] = []
        if kinds.contains(.increment) { spaces.append(.counter) }
        if kinds.contains(.append) { spaces.append(.list) }
        let writesRegisters = kinds.contains(.put) || kinds.contains(.delete) || kinds.contains(.compareAndSet)
        if writesRegisters || spaces.isEmpty { spaces.append(.register) }
        return spaces
    }

    @inline(never)
    func drawKind(_ generator: inout SeededGenerator) -> Kind { kinds[options.mix.next(&generator)] }

    func name(_ space: KeyValueNaming.Space, _ key: Int) -> Bytes {
        switch space {
        case .register: registers[key]
        case .counter: counters[key]
        case .list: lists[key]
        }
    }

    @inline(__always)
    func command(_ draw: KeyValueDraw) -> KeyValueCommand {
        switch draw.kind {
        case .get: .get(key: name(draw.space, draw.key))
        case .put: put(draw.key, draw.identity)
        case .delete: .delete(key: registers[draw.key])
        case .compareAndSet:
            .compareAndSet(
                key: registers[draw.key], expected: draw.seen == 0 ? nil : value(draw.seen), value: value(draw.identity)
            )
        case .increment: .increment(key: counters[draw.key], by: 1)
        case .append: .append(key: lists[draw.key], value: value(draw.identity))
        }
    }

    /// Writes the request of ``command(_:)``. A get of a register, or a put of a fixed size, allocates nothing.
    @inline(__always)
    func encode(_ draw: KeyValueDraw, into writer: inout ByteWriter) {
        let isPut = draw.kind == .put
        guard isPut ? !blankValue.isEmpty : draw.kind == .get && draw.space == .register else {
            return encodeThroughRequest(draw, into: &writer)
        }
        registers.withName(draw.key) { writer.writeGetOrPut(key: $0, isPut: isPut) }
        guard isPut, let size = template?.count else { return }
        let count = blankValue.count
        _ = writer.fill(count) { room in
            blankValue.withUnsafeBytes { UnsafeMutableRawBufferPointer(start: room, count: count).copyMemory(from: $0) }
            let value = (room + (count - 2 - size)).assumingMemoryBound(to: UInt8.self)
            KeyValueNaming.write(draw.identity, into: UnsafeMutableBufferPointer(start: value, count: size))
            return count
        }
    }

    @inline(never)
    private func encodeThroughRequest(_ draw: KeyValueDraw, into writer: inout ByteWriter) {
        KeyValueRequest(command(draw)).encode(into: &writer)
    }

    /// A put to a register, in one allocation.
    private func put(_ key: Int, _ identity: UInt64) -> KeyValueCommand {
        guard let size = template?.count else { return .put(key: registers[key], value: value(identity)) }
        return registers.withName(key) { name in
            KeyValueRequest.put(key: name, valueBytes: size, filling: KeyValueNaming.filling) {
                KeyValueNaming.write(identity, into: $0)
            }
        }
    }

    /// Returns the value for an identity. The identity also determines the size, so the value can be regenerated.
    func value(_ identity: UInt64) -> Bytes {
        if let template { return KeyValueNaming.value(identity: identity, template: template) }
        return KeyValueNaming.value(identity: identity, size: KeyValueNaming.length(of: identity, options.valueSize))
    }
}
