import ByteCoding

/// One server's own copy of all keys, from `/v1/kv/?recurse&stale`.
struct ConsulListing: Sendable {
    private struct Entry: Equatable {
        let modified: UInt64
        let hash: Int
    }

    private let index: UInt64
    private var entries: [Bytes: Entry] = [:]

    /// Nil unless the response is a listing. A server without keys answers 404.
    init?(_ response: HTTPResponse) {
        guard let index = response.index, [200, 404].contains(response.status) else { return nil }
        self.index = index
        var all: [Bytes: Entry] = [:]
        response.body.withUnsafeBytes { body in
            for entry in JSONValue(body)?.elements ?? [] {
                guard let key = entry["Key"]?.text, let modified = entry["ModifyIndex"]?.integer else { continue }
                let parts: [Bytes?] = [key, entry["Value"]?.text, entry["Session"]?.text]
                all[key] = Entry(modified: UInt64(clamping: modified), hash: parts.hashValue)
            }
        }
        entries = all
    }

    /// A hash for each server, of the keys that no write has touched meanwhile; nil if there is nothing to compare.
    ///
    /// Consul can't be read at a given index. But if one index lies between the two listings of every server, the keys
    /// that are equal in both are as they were at that index.
    static func hashes(before: [ConsulListing], after: [ConsulListing]) -> [UInt32]? {
        guard let first = before.map(\.index).min(), let shared = before.map(\.index).max(),
            after.allSatisfy({ $0.index >= shared })
        else { return nil }
        var touched: Set<Bytes> = []
        for (old, new) in zip(before, after) {
            touched.formUnion(old.entries.filter { new.entries[$0.key] != $0.value }.keys)
            touched.formUnion(new.entries.filter { $0.value.modified > first }.keys)
        }
        let kept = after.map { $0.entries.filter { !touched.contains($0.key) }.map(\.value.hash) }
        guard kept.contains(where: { !$0.isEmpty }) else { return nil }
        return kept.map { UInt32(truncatingIfNeeded: $0.reduce(0, &+)) }
    }
}
