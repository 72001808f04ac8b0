import Synchronization

/// The longest read of each list.
final class LongestLists: Sendable {
    private let lists = Mutex<[Int64: [Int64]]>([:])

    func length(of key: Int64) -> Int { lists.withLock { $0[key]?.count ?? 0 } }

    /// - Returns: the first place at which the read differs from the earlier ones, in words; nil if there is none.
    func add(_ list: [Int64], of key: Int64) -> String? {
        lists.withLock { all in
            let known = all[key] ?? []
            if list.count > known.count { all[key] = list }
            let place = (0..<min(list.count, known.count)).first { list[$0] != known[$0] }
            return place.map { "the list \(key) was read with \(known[$0]) as element \($0 + 1), and with \(list[$0])" }
        }
    }
}
