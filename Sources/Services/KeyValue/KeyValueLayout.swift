import ByteCoding
import ProtocolKit
import Synchronization
import Workload

/// The kinds, keys and values of a load. All its users share one, which keeps each user's own state small.
final class KeyValueLayout: Sendable {
    enum Kind: Int {
        case get, put, delete, compareAndSet, increment, append
    }

    /// The largest value that gets templates for puts. For larger values, copying dominates the cost of a put.
    private static let largestTemplateBytes = 4_096
    /// The maximum number of digits after the letter in a key's name.
    private static let mostDigits = 10
    private static let latest = Mutex<KeyValueLayout?>(nil)

    let options: WorkloadOptions
    /// The kind at each place of the mix.
    let kinds: [Kind]
    /// The key spaces that the mix writes to, for reads to choose from.
    let spaces: [KeyValueNaming.Space]
    let registers: KeyNames
    let counters: KeyNames
    let lists: KeyNames
    /// The template for values, if all have the same size.
    private let template: [UInt8]?
    /// Blank puts, indexed by the key's length without the prefix; empty if values vary in size or are large.
    private let requests: [[UInt8]]
    private let prefixBytes: Int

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
        (self.options, self.kinds, self.spaces, prefixBytes) = (options, kinds, spaces, prefix.count)
        registers = .of(.register, count: spaces.contains(.register) ? options.keyCount : 0, prefix: prefix)
        counters = .of(.counter, count: spaces.contains(.counter) ? options.keyCount : 0, prefix: prefix)
        lists = .of(.list, count: spaces.contains(.list) ? options.keyCount : 0, prefix: prefix)
        template = if case .fixed(let size) = options.valueSize { KeyValueNaming.template(size: size) } else { nil }
        guard let size = template?.count, size <= Self.largestTemplateBytes, kinds.contains(.put) else {
            requests = []
            return
        }
        requests = (0...1 + Self.mostDigits).map {
            KeyValueRequest.putTemplate(keyBytes: prefix.count + $0, valueBytes: size, filling: KeyValueNaming.filling)
        }
    }

    private static func spaces(writtenBy kinds: [Kind]) -> [KeyValueNaming.Space] {
        var spaces: [KeyValueNaming.Space] = []
        if kinds.contains(.increment) { spaces.append(.counter) }
        if kinds.contains(.append) { spaces.append(.list) }
        let writesRegisters = kinds.contains(.put) || kinds.contains(.delete) || kinds.contains(.compareAndSet)
        if writesRegisters || spaces.isEmpty { spaces.append(.register) }
        return spaces
    }

    func name(_ space: KeyValueNaming.Space, _ key: Int) -> Bytes {
        switch space {
        case .register: registers[key]
        case .counter: counters[key]
        case .list: lists[key]
        }
    }

    /// A put to a register, in one allocation.
    func put(_ key: Int, _ identity: UInt64) -> KeyValueCommand {
        guard let size = template?.count else { return .put(key: registers[key], value: value(identity)) }
        return registers.withName(key) { name in
            let request =
                name.count - prefixBytes < requests.count
                ? requests[name.count - prefixBytes].withUnsafeBytes { [UInt8]($0) }
                : KeyValueRequest.putTemplate(keyBytes: name.count, valueBytes: size, filling: KeyValueNaming.filling)
            return KeyValueRequest.put(key: name, template: request) { KeyValueNaming.write(identity, into: $0) }
        }
    }

    /// Returns the value for an identity. The identity also determines the size, so the value can be regenerated.
    func value(_ identity: UInt64) -> Bytes {
        if let template { return KeyValueNaming.value(identity: identity, template: template) }
        return KeyValueNaming.value(identity: identity, size: KeyValueNaming.length(of: identity, options.valueSize))
    }
}
