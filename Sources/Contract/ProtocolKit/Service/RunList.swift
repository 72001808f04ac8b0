/// An append-only list of a run's records, stored in chunks that never move. A growing array would copy its contents
/// during the measurement, which takes tens of milliseconds for a million operations.
public struct RunList<Element: Sendable>: Sendable {
    @usableFromInline var full: [[Element]] = []
    @usableFromInline var last: [Element] = []

    /// An empty list.
    @inlinable
    public init() {}

    /// A list of elements.
    public init(_ elements: some Sequence<Element>) {
        for element in elements { append(element) }
    }

    /// The number of elements per chunk. A chunk takes about a megabyte.
    @inlinable
    static var pieceCount: Int { Swift.max(1, (1 << 20) / Swift.max(1, MemoryLayout<Element>.stride)) }

    /// Adds an element at the end.
    @inlinable
    public mutating func append(_ element: Element) {
        if last.count == Self.pieceCount { beginPiece() }
        last.append(element)
    }

    @usableFromInline
    @inline(never)
    mutating func beginPiece() {
        full.append(last)
        last = []
        last.reserveCapacity(Self.pieceCount)
    }

    /// All elements, in one array.
    public var all: [Element] {
        var all: [Element] = []
        all.reserveCapacity(count)
        for piece in full { all += piece }
        all += last
        return all
    }

    /// Removes all elements and returns them in one array. Each chunk is freed as soon as it is copied.
    public mutating func removeAll() -> [Element] {
        var all: [Element] = []
        all.reserveCapacity(count)
        for piece in full.indices {
            all += full[piece]
            full[piece] = []
        }
        all += last
        (full, last) = ([], [])
        return all
    }
}

extension RunList: RandomAccessCollection {
    /// The first index.
    @inlinable
    public var startIndex: Int { 0 }

    /// The index after the last element.
    @inlinable
    public var endIndex: Int { full.count * Self.pieceCount + last.count }

    /// The element at an index.
    @inlinable
    public subscript(place: Int) -> Element {
        let piece = place / Self.pieceCount
        return piece < full.count ? full[piece][place % Self.pieceCount] : last[place - full.count * Self.pieceCount]
    }
}
