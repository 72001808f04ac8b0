import ByteCoding
import RESP
import Workload

/// Reads and writes keys of its own, several commands at a time.
///
/// A command that a fault cut off may have had its effect or not, and in a leaderless system may have it much later.
/// Its key gets no further writes; audits check that it holds one of the values that are possible.
struct KeyValuePlayer: Player {
    /// The guarantee for reads while faults are injected.
    enum Reads: Sendable {
        /// A read returns the last value written.
        case exact
        /// A read returns the last value written once the same connection has written something. So each connection
        /// begins with a write.
        case exactAfterWrite
        /// A read may return any value written before. Audits wait until the replicas agree.
        case anyWritten
    }

    private struct Key {
        var name: Bytes
        /// The values that the key may hold; one, unless a command was cut off.
        var possible: [Bytes?] = [nil]
        /// Hashes of everything ever written, if reads may return older values.
        var written: Set<Int> = []
        var isSettled: Bool { possible.count == 1 }
    }

    private static let activeKeys = 48
    private static let keyBound = 4_000

    private let number: UInt8
    private let reads: Reads
    private let kinds: [String]
    private var random: SeededGenerator
    private var keys: [Key] = []
    /// Positions of the keys that get further writes.
    private var active: [Int] = []
    private var pending: [(key: Int, action: KeyValueAction)] = []
    private var firstPending = 0
    private var needsWrite = false
    /// The keys that an audit still has to read; nil outside an audit.
    private var unaudited: [Int]?

    /// - Parameters:
    ///   - number: the player's number, which prefixes its keys.
    ///   - kinds: the kinds of operation that the system serves.
    init(number: UInt8, kinds: [String], reads: Reads, random: SeededGenerator) {
        self.number = number
        self.kinds = kinds
        self.reads = reads
        self.random = random
    }

    mutating func loseConnection() {
        // Consider the commands in send order; each may or may not have taken effect.
        for (key, action) in pending[firstPending...] {
            var possible = keys[key].possible
            for value in keys[key].possible {
                let next = action.applied(to: value).value
                if !possible.contains(next) { possible.append(next) }
                if let next, reads == .anyWritten { keys[key].written.insert(next.hashValue) }
            }
            keys[key].possible = possible
            if unaudited != nil { unaudited?.append(key) }
        }
        active.removeAll { !keys[$0].isSettled }
        pending.removeAll(keepingCapacity: true)
        firstPending = 0
        needsWrite = reads == .exactAfterWrite
    }

    mutating func beginAudit() { unaudited = Array(keys.indices) }

    mutating func ask(into writer: inout ByteWriter) -> Int {
        pending.removeAll(keepingCapacity: true)
        firstPending = 0
        if needsWrite {
            ask(.put(random.value()), of: activeKey(), into: &writer)
        } else if unaudited != nil {
            for _ in 0..<min(16, unaudited?.count ?? 0) {
                if let key = unaudited?.popLast() { ask(.get, of: key, into: &writer) }
            }
        } else {
            for _ in 0..<(random.chance(0.5) ? 1 : 1 + random.below(24)) {
                ask(nextAction(), of: activeKey(), into: &writer)
                // A client that sends without reading its answers has to stop at some point.
                if writer.count > 256 << 10 { break }
            }
        }
        return pending.count
    }

    private mutating func ask(_ action: KeyValueAction, of key: Int, into writer: inout ByteWriter) {
        writer.writeCommand(action.words(key: keys[key].name))
        pending.append((key, action))
    }

    private mutating func activeKey() -> Int {
        if active.count < Self.activeKeys, keys.count < Self.keyBound || active.isEmpty {
            // A key is the player's number, a unique counter, and a random tail that is usually short.
            let tail = random.bytes(random.chance(0.01) ? random.below(60_000) : random.below(24))
            let count = UInt16(truncatingIfNeeded: keys.count)
            keys.append(Key(name: Bytes([number, UInt8(count >> 8), UInt8(count & 255)] + tail.array)))
            active.append(keys.count - 1)
        }
        return active[random.below(active.count)]
    }

    private mutating func nextAction() -> KeyValueAction {
        switch kinds[random.below(kinds.count)] {
        case "put": return .put(random.value())
        case "delete": return .delete
        case "cas":
            if random.chance(0.3) { return .putIfAbsent(random.value()) }
            // Usually expect a stored value, although pending commands may still change it.
            let known = active.isEmpty ? nil : keys[active[random.below(active.count)]].possible[0]
            return .compareAndSet(expected: known ?? random.value(), new: random.value())
        case "increment": return .increment(random.chance(0.01) ? .max : Int64(random.below(2_000)) - 1_000)
        case "append": return .append(random.bytes(random.below(64)))
        default: return .get
        }
    }

    mutating func takeRefusal() {
        if unaudited != nil, case .get = pending[firstPending].action {
            unaudited?.append(pending[firstPending].key)
        }
        firstPending += 1
    }

    mutating func take(_ answer: RESPValue) -> String? {
        let (key, action) = pending[firstPending]
        firstPending += 1
        if case .put = action { needsWrite = false }
        guard keys[key].isSettled else { return takeUnsettled(answer, key) }
        let (value, expected) = action.applied(to: keys[key].possible[0])
        if reads == .anyWritten {
            if let value { keys[key].written.insert(value.hashValue) }
            keys[key].possible = [value]
            return takeLoosely(answer, expected, key, action)
        }
        keys[key].possible = [value]
        return Self.matches(answer, expected) ? nil : wrong(answer, "\(Self.brief(expected))", key, action)
    }

    private static func matches(_ answer: RESPValue, _ expected: RESPValue) -> Bool {
        if case .error = expected, case .error = answer { return true }
        return answer == expected
    }

    /// Checks an answer from a system with stale reads. An audit retries until it sees the latest value.
    private mutating func takeLoosely(
        _ answer: RESPValue, _ expected: RESPValue, _ key: Int, _ action: KeyValueAction
    ) -> String? {
        if Self.matches(answer, expected) { return nil }
        if unaudited != nil { unaudited?.insert(key, at: 0) }
        switch (action, answer) {
        case (.delete, .integer), (.get, .null): return nil
        case (.get, .bulk(let value)) where keys[key].written.contains(value.hashValue): return nil
        default: return wrong(answer, "a value written before", key, action)
        }
    }

    /// A read of a key that holds one of several values.
    private func takeUnsettled(_ answer: RESPValue, _ key: Int) -> String? {
        let value: Bytes?
        switch answer {
        case .bulk(let bytes): value = bytes
        case .null: value = nil
        default: return wrong(answer, "a value", key, .get)
        }
        if keys[key].possible.contains(value) { return nil }
        if reads == .anyWritten, value.map({ keys[key].written.contains($0.hashValue) }) ?? true { return nil }
        let expected = keys[key].possible.map { Self.brief($0.map { .bulk($0) } ?? .null) }
        return wrong(answer, "one of " + expected.joined(separator: ", "), key, .get)
    }

    private func wrong(_ answer: RESPValue, _ expected: String, _ key: Int, _ action: KeyValueAction) -> String {
        let when = unaudited == nil ? "" : "after the faults, "
        let command = action.words(key: keys[key].name).map { Self.brief(.bulk($0)) }.joined(separator: " ")
        return when + "\(command) was answered \(Self.brief(answer)), not \(expected)"
    }

    /// Abbreviates a value to about 30 characters.
    static func brief(_ value: RESPValue) -> String {
        if case .integer(let number) = value { return "\(number)" }
        guard case .bulk(let bytes) = value else { return "\(value)".prefix(120).description }
        let shown = bytes[0..<min(16, bytes.count)].array.map { byte in
            (0x20...0x7E).contains(byte) ? String(UnicodeScalar(byte)) : "\\x" + String(byte, radix: 16)
        }
        return "'" + shown.joined() + (bytes.count > 16 ? "…' (\(bytes.count) bytes)" : "'")
    }
}
