import ByteCoding
import KeyValue
import RESP

// Commands on single plain keys, and scans of them.
extension GroupState {
    /// The most bytes of a page before its last item.
    private static let pageBytes = 1 << 20

    private func value(at position: UInt64, _ key: Bytes) -> Bytes? {
        contents.plain.value(at: position, key).map { Bytes($0.bytes) }
    }

    /// The short way for most puts; false if the put has to go the general way.
    mutating func put(_ key: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer) -> Bool {
        let position = partitioning.position(of: key)
        return serves(position) && contents.plain.overwrite(at: position, key, with: value)
    }

    func get(_ key: Bytes) -> DatabaseResponse {
        let position = partitioning.position(of: key)
        guard serves(position) else { return elsewhere }
        return .plain(value(at: position, key).map { .value($0) } ?? .absent)
    }

    mutating func apply(_ command: KeyValueCommand, fault: DatabaseFault?) -> DatabaseResponse {
        let key = command.key
        let position = partitioning.position(of: key)
        guard serves(position) || fault == .keepOldRange else { return elsewhere }
        switch command {
        case .get: return get(key)
        case .put(_, let value):
            contents.plain.set(PlainValue(value), at: position, key)
            return .done
        case .delete: return .number(contents.plain.remove(at: position, key) == nil ? 0 : 1)
        case .compareAndSet(_, let expected, let value):
            guard self.value(at: position, key) == expected else { return .number(0) }
            contents.plain.set(PlainValue(value), at: position, key)
            return .number(1)
        case .increment(_, let delta):
            guard let number = (value(at: position, key) ?? "0").withUnsafeBytes(parseDecimal) else {
                return .refusal(.rejected("value is not an integer or out of range"))
            }
            let (sum, overflow) = number.addingReportingOverflow(delta)
            guard !overflow else { return .refusal(.rejected("increment or decrement would overflow")) }
            contents.plain.set(PlainValue(Bytes(String(sum))), at: position, key)
            return .number(sum)
        case .append(_, let piece):
            let old = value(at: position, key) ?? Bytes()
            guard old.count + piece.count <= KeyValueLimits.valueBytes else {
                return .refusal(.rejected("the value would be longer than \(KeyValueLimits.valueBytes) bytes"))
            }
            contents.plain.set(PlainValue(Bytes(old.array + piece.array)), at: position, key)
            return .number(Int64(old.count + piece.count))
        }
    }

    /// The first keys of a range that this partition has.
    func scan(_ range: KeyRange, fault: DatabaseFault?) -> DatabaseResponse {
        let position = partitioning.position(of: range.from)
        guard serves(position) else { return elsewhere }
        var (page, bytes) = (Page(), 0)
        if partition.last < .max, fault != .stopAtBoundary { page.next = Partitioning.firstKey(at: partition.last + 1) }
        contents.plain.visit(from: position, range.from) { item in
            guard range.isBeforeEnd(item.key), page.items.count < range.count, bytes < Self.pageBytes else {
                page.next = item.key
                return false
            }
            page.items.append(Page.Item(key: item.key, value: Bytes(item.value.bytes)))
            bytes += item.weight
            return true
        }
        if let next = page.next, !range.isBeforeEnd(next) { page.next = nil }
        return .page(page)
    }
}

extension KeyValueCommand {
    var key: Bytes {
        switch self {
        case .get(let key), .put(let key, _), .delete(let key), .compareAndSet(let key, _, _), .increment(let key, _),
            .append(let key, _):
            key
        }
    }
}
