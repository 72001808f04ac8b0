import ProtocolKit
import ByteCoding
import Verification
import Workload

/// Generates the key-value operations of one user: every written value is different from every other.
public struct KeyValueSource: OperationSource {
    public typealias Operation = KeyValueCommand
    public typealias Result = KeyValueResponse

    let layout: KeyValueLayout
    private var keys: KeySampler
    private var generator: SeededGenerator
    private var nextIdentity: UInt64
    /// The identity that the user last saw in each register, for compare-and-set; empty if the mix has none.
    private var lastSeen: [UInt64]
    /// Those that the epilogue doesn't read.
    private var written = WrittenKeys()
    /// Whether it needs either of the two.
    @usableFromInline let isObservant: Bool
    /// The key of each write that it has drawn, on servers that others use too. It is given up at `mostListed`,
    /// since deleting every key then costs about as much as the load did.
    private var listed: [UInt32] = []
    private let mostListed: Int
    public private(set) var knowsWrites: Bool

    public init(user: Int, users: Int, options: WorkloadOptions) {
        layout = .of(options)
        do {
            keys = try KeySampler(options.keys, keyCount: options.keyCount, clientIndex: user, clientCount: users)
        } catch {
            preconditionFailure("the key distribution was checked with the plan: \(error)")
        }
        generator = SeededGenerator(seed: options.seed).split(UInt64(user) + 1)
        nextIdentity = UInt64(user + 1) << 36 | 1
        lastSeen = layout.kinds.contains(.compareAndSet) ? Array(repeating: 0, count: options.keyCount) : []
        isObservant = !lastSeen.isEmpty || options.keyCount > Self.visitedKeys
        knowsWrites = options.keyPrefix != nil && options.keyCount > Self.visitedKeys
        mostListed = options.keyCount / users + Self.visitedKeys
    }

    public mutating func next() -> KeyValueCommand { nextNoted().operation }

    /// The user's next operation and its note. They are created together, so the command needn't be parsed.
    public mutating func nextNoted() -> (operation: KeyValueCommand, note: KeyValueNote) {
        let draw = draw()
        return (layout.command(draw), draw.note)
    }

    @inline(__always)
    mutating func draw() -> KeyValueDraw {
        let draw = drawUnlisted()
        if knowsWrites, draw.kind != .get, draw.kind != .delete { list(draw.note.key) }
        return draw
    }

    @inline(never)
    private mutating func list(_ key: UInt32?) {
        if let key, listed.count < mostListed { listed.append(key) } else { (listed, knowsWrites) = ([], false) }
    }

    @inline(__always)
    private mutating func drawUnlisted() -> KeyValueDraw {
        let kind =
            layout.onlyKind ?? Unmanaged.passUnretained(layout)._withUnsafeGuaranteedRef { $0.drawKind(&generator) }
        let key = keys.next(&generator)
        switch kind {
        case .get:
            let space = layout.spaces[layout.spaces.count == 1 ? 0 : generator.below(layout.spaces.count)]
            return KeyValueDraw(kind, space, key)
        case .put: return KeyValueDraw(kind, .register, key, identity: freshIdentity())
        case .delete: return KeyValueDraw(kind, .register, key)
        case .compareAndSet: return KeyValueDraw(kind, .register, key, identity: freshIdentity(), seen: lastSeen[key])
        case .increment: return KeyValueDraw(kind, .counter, key)
        case .append: return KeyValueDraw(kind, .list, key, identity: freshIdentity())
        }
    }

    /// Records the observed value for compare-and-set. There is never a follow-up.
    public mutating func followUp(
        _ note: KeyValueNote, _ completion: Completion<KeyValueResponse>
    ) -> (operation: KeyValueCommand, delayNanoseconds: UInt64)? {
        observe(note, completion)
        return nil
    }

    @inlinable @inline(__always)
    mutating func observe(_ note: KeyValueNote, _ completion: Completion<KeyValueResponse>) {
        if isObservant { learn(note, completion) }
    }

    @usableFromInline
    mutating func learn(_ note: KeyValueNote, _ completion: Completion<KeyValueResponse>) {
        if keys.keyCount > Self.visitedKeys { remember(note, completion) }
        // A number beyond the registers belongs to another space.
        guard !lastSeen.isEmpty, let key = note.key.map(Int.init), key < lastSeen.count else { return }
        switch (note.kind, completion) {
        case (.get, .answered(.value(let value))):
            let identity = KeyValueNaming.identity(of: value, isCounter: false)
            lastSeen[key] = ValueIdentity.isWritten(identity) ? identity : 0
        case (.put, .answered(.done)), (.compareAndSet, .answered(.integer(1))):
            lastSeen[key] = ValueIdentity.isWritten(note.argument) ? note.argument : 0
        case (.get, .answered(.absent)), (.compareAndSet, .answered(.integer(0))), (.delete, .answered):
            lastSeen[key] = 0
        default: break
        }
    }

    private mutating func remember(_ note: KeyValueNote, _ completion: Completion<KeyValueResponse>) {
        guard case .answered = completion else { return written.noteFailure() }
        guard note.kind != .get, let key = note.key, KeyValueNaming.place(of: key).number >= Self.visitedKeys else {
            return
        }
        written.noteWrite(of: key)
    }

    /// Reads of some keys that the user has written, beyond those that the epilogue reads.
    public var finalReads: [KeyValueCommand] {
        written.all.map(KeyValueNaming.place).map { .get(key: layout.name($0.space, $0.number)) }
    }

    private mutating func freshIdentity() -> UInt64 {
        defer { nextIdentity += 1 }
        return nextIdentity
    }

    /// The maximum number of keys that are loaded before a run, and read after it.
    package static let visitedKeys = 1_000

    /// Every key that the load may have written is deleted.
    public static func removals(options: WorkloadOptions) -> Removals<KeyValueCommand>? {
        let spaces = KeyValueLayout.of(options).spaces
        let (count, prefix) = (options.keyCount, options.prefixBytes)
        let names = spaces.map { space in
            "seq -f 'DEL \(options.keyPrefix ?? "")\(Character(Unicode.Scalar(space.rawValue)))%.0f' 0 \(count - 1)"
        }
        return Removals(
            count: spaces.count * count,
            shellCommand: names.count == 1 ? names[0] : "(\(names.joined(separator: "; ")))"
        ) { .delete(key: KeyValueNaming.key(spaces[$0 / count], $0 % count, prefix: prefix)) }
    }

    /// The keys that were drawn for writes are deleted, and those of the prologue.
    public static func removals(after users: [KeyValueSource]) -> Removals<KeyValueCommand>? {
        guard let options = users.first?.layout.options, users.allSatisfy(\.knowsWrites) else { return nil }
        var numbers = Set((0..<visitedKeys).compactMap { KeyValueNaming.number(.register, $0) })
        for user in users { numbers.formUnion(user.listed) }
        let (keys, prefix) = (numbers.sorted(), options.prefixBytes)
        return Removals(count: keys.count, shellCommand: removals(options: options)?.shellCommand ?? "") {
            let (space, number) = KeyValueNaming.place(of: keys[$0])
            return .delete(key: KeyValueNaming.key(space, number, prefix: prefix))
        }
    }

    /// Registers that will be read are loaded first (at most the first 1,000).
    public static func prologue(options: WorkloadOptions) -> [KeyValueCommand] {
        let source = KeyValueSource(user: loader, users: loader + 1, options: options.spreadEvenly)
        guard source.layout.kinds.contains(.get), source.layout.spaces.contains(.register) else { return [] }
        var loading = source
        return (0..<min(options.keyCount, visitedKeys)).map {
            .put(key: source.layout.registers[$0], value: source.layout.value(loading.freshIdentity()))
        }
    }

    /// Every key that the load may touch is read.
    public static func pins(options: WorkloadOptions) -> [KeyValueCommand] {
        reads(options, keys: options.keyCount)
    }

    /// The final values are read (of at most 1,000 keys a space), so that even a run of writes alone shows something.
    public static func epilogue(options: WorkloadOptions) -> [KeyValueCommand] {
        reads(options, keys: min(options.keyCount, visitedKeys))
    }

    /// Reads of the first keys in each space that the load writes to.
    private static func reads(_ options: WorkloadOptions, keys: Int) -> [KeyValueCommand] {
        let source = KeyValueSource(user: loader, users: loader + 1, options: options.spreadEvenly)
        return source.layout.spaces.flatMap { space in (0..<keys).map { .get(key: source.layout.name(space, $0)) } }
    }

    /// The user number for preloading, which no real user has.
    static let loader = (1 << 20) - 2
}

extension WorkloadOptions {
    var prefixBytes: [UInt8] { keyPrefix.map { Array($0.utf8) } ?? [] }

    /// These options with a uniform key distribution, which any number of users can share.
    fileprivate var spreadEvenly: WorkloadOptions {
        var options = self
        options.keys = .uniform
        return options
    }
}
