import ProtocolKit
import ByteCoding
import Synchronization

/// The names of a load's keys, all in one piece of memory, each laid out as a request to read it: neither naming a key
/// nor coding a read costs an allocation.
struct KeyNames: Sendable {
    private let space: KeyValueNaming.Space
    private let prefix: [UInt8]
    private let names: Bytes
    /// Where each name begins and ends.
    private let places: [(start: UInt32, end: UInt32)]

    /// The number of names to cache; further ones are created on demand.
    static let mostKept = 1 << 17

    private static let made = Mutex<[KeyNames]>([])

    /// Returns the names of keys `0 ..< count`. The last result is cached, since all users of a load share it.
    static func of(_ space: KeyValueNaming.Space, count: Int, prefix: [UInt8] = []) -> KeyNames {
        made.withLock { made in
            let kept = min(count, mostKept)
            if let same = made.first(where: {
                $0.space == space && $0.places.count == kept && $0.prefix == prefix
            }) {
                return same
            }
            made.removeAll { $0.space == space }
            let names = KeyNames(space, count: kept, prefix: prefix)
            made.append(names)
            return names
        }
    }

    private init(_ space: KeyValueNaming.Space, count: Int, prefix: [UInt8]) {
        self.space = space
        self.prefix = prefix
        var text: [UInt8] = []
        var places: [(start: UInt32, end: UInt32)] = []
        places.reserveCapacity(count)
        for number in 0..<count {
            let start = KeyValueRequest.layOutGet(in: &text) {
                KeyValueNaming.appendKey(space, number, prefix: prefix, to: &$0)
            }
            places.append((UInt32(start), UInt32(text.count)))
        }
        names = Bytes(text)
        self.places = places
    }

    /// Calls `body` with the name of a key, without counting a reference.
    @inline(__always)
    func withName<Result>(_ number: Int, _ body: (UnsafeRawBufferPointer) -> Result) -> Result {
        guard number < places.count else { return self[number].withUnsafeBytes(body) }
        let place = places[number]
        return names.withUnsafeBytes { body(UnsafeRawBufferPointer(rebasing: $0[Int(place.start)..<Int(place.end)])) }
    }

    /// The name of a key.
    subscript(number: Int) -> Bytes {
        guard number < places.count else { return KeyValueNaming.key(space, number, prefix: prefix) }
        let place = places[number]
        return names[Int(place.start)..<Int(place.end)]
    }
}
