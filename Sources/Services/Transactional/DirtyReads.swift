/// The reads of lists under read uncommitted. They may show appends that are rolled back, so they give no order.
///
/// They must still show only elements that were appended, and committed ones in their places. Before its
/// commit, an element may also stand at the place of an attempt that was rolled back.
struct DirtyReads: Sendable {
    private struct Element: Hashable {
        let key: Int64
        let mark: Int64
    }

    private var appended: Set<Element> = []
    /// The places in the answers to committed appends and to scans, and when the first such answer came.
    private var places: [Element: (place: Int, since: UInt64)] = [:]
    /// The places at which reads have shown each element, and when the last such read was sent.
    private var readPlaces: [Element: [Int: UInt64]] = [:]

    mutating func noteAppend(of mark: Int64, to key: Int64) { appended.insert(Element(key: key, mark: mark)) }

    mutating func noteCommitted(_ list: StoredValue, at key: Int64, received: UInt64) {
        for (mark, place) in zip(list.elements, (list.length - list.elements.count)...) {
            let element = Element(key: key, mark: mark)
            let earliest = min(received, places[element]?.since ?? .max)
            places[element] = (place, earliest)
        }
    }

    mutating func noteRead(_ list: StoredValue, at key: Int64, sent: UInt64) {
        for (mark, place) in zip(list.elements, (list.length - list.elements.count)...) {
            let element = Element(key: key, mark: mark)
            let latest = max(sent, readPlaces[element]?[place] ?? 0)
            readPlaces[element, default: [:]][place] = latest
        }
    }

    var garbage: String? {
        let keys = readPlaces.keys.filter { !appended.contains($0) }.map(\.key)
        return keys.min().map { "\(KeySpace.words(for: $0)) was read with an element that was never appended to it" }
    }

    var hasMovedElement: Bool {
        readPlaces.contains { element, seen in
            guard let (place, since) = places[element] else { return false }
            return seen.contains { $0.key != place && $0.value > since }
        }
    }
}
