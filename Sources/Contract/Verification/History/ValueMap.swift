/// A dictionary whose keys are values of a history. Small integers, which most processes and keys are, need no hash.
struct ValueMap<Element> {
    private static var mostSmall: Int64 { 1 << 16 }

    private var small: [Element?] = []
    private var others: [DataValue: Element] = [:]
    private(set) var count = 0

    private static func place(of key: DataValue) -> Int? {
        if case .integer(let number) = key, (0..<mostSmall).contains(number) { Int(number) } else { nil }
    }

    subscript(key: DataValue) -> Element? {
        guard let place = Self.place(of: key) else { return others[key] }
        return place < small.count ? small[place] : nil
    }

    /// Whether the key has an element, which isn't copied for that.
    @inline(__always)
    func contains(_ key: DataValue) -> Bool {
        guard let place = Self.place(of: key) else { return others.index(forKey: key) != nil }
        return place < small.count && small[place] != nil
    }

    /// Adds an element under a key that has none.
    mutating func insert(_ element: consuming Element, at key: DataValue) {
        count += 1
        guard let place = Self.place(of: key) else { return others[key] = element }
        while small.count <= place { small.append(nil) }
        small[place] = element
    }

    mutating func remove(_ key: DataValue) -> Element? {
        let element =
            if let place = Self.place(of: key) { place < small.count ? small[place].take() : nil } else {
                others.removeValue(forKey: key)
            }
        if element != nil { count -= 1 }
        return element
    }

    /// The keys with their elements, in no particular order.
    var all: [(key: DataValue, value: Element)] {
        small.indices.compactMap { place in small[place].map { (.integer(Int64(place)), $0) } }
            + others.map { ($0, $1) }
    }
}
