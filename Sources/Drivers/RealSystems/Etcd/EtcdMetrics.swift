import ByteCoding

/// etcd's own series on the page `/metrics` of a member.
struct EtcdMetrics: Sendable {
    /// By name with labels.
    private var values: [String: Double] = [:]

    init(page: String) {
        for line in page.split(separator: "\n") where line.hasPrefix("etcd_") {
            guard let space = line.lastIndex(of: " "), let value = Double(line[space...].dropFirst()), value.isFinite
            else { continue }
            values[String(line[..<space])] = value
        }
    }

    subscript(name: String) -> Double? { values[name] }

    /// The series of a name, each with the value of one label.
    func series(_ name: String, by label: String) -> [(label: String, value: Double)] {
        values.compactMap { key, value in
            guard key.hasPrefix(name + "{"), let start = key.firstRange(of: label + "=\"") else { return nil }
            return (String(key[start.upperBound...].prefix { $0 != "\"" }), value)
        }
    }

    private static let syncName = "etcd_disk_wal_fsync_duration_seconds"

    /// The number of the log's syncs since the member's start.
    var syncCount: Double? { self["\(Self.syncName)_count"] }

    var meanSyncSeconds: Double? {
        syncCount.flatMap { count in count > 0 ? self["\(Self.syncName)_sum"].map { $0 / count } : nil }
    }

    /// The bounds of the bucket in which a quantile of the syncs lies, in seconds; nil without syncs.
    ///
    /// - Parameter earlier: a page whose syncs are left out.
    func syncSeconds(at quantile: Double, since earlier: EtcdMetrics? = nil) -> (above: Double, most: Double)? {
        let before = earlier?.series("\(Self.syncName)_bucket", by: "le") ?? []
        let buckets = series("\(Self.syncName)_bucket", by: "le").compactMap { label, count in
            Double(label).flatMap {
                $0.isNaN ? nil : (bound: $0, count: count - (before.first { $0.label == label }?.value ?? 0))
            }
        }.sorted { $0.bound < $1.bound }
        guard let all = buckets.last?.count, all > 0,
            let place = buckets.firstIndex(where: { $0.count >= quantile * all })
        else { return nil }
        let above = place == 0 ? 0 : buckets[place - 1].bound
        return (above, buckets[place].bound.isFinite ? buckets[place].bound : 2 * above)
    }
}

extension EtcdServers {
    /// Asks a member for a page over HTTP/1.1. The text is empty if it has none.
    func page(_ path: String, of member: Int, _ seat: Seat, _ call: Call<String>) {
        Route(seat, servers: [member]) { [endpoints] in HTTPConnection(seat, server: $0, at: endpoints[$0]) }.use(call)
        {
            $0.request({ $0.write(raw: Bytes("GET \(path)")) }, call) {
                call.answer($0.status == 200 ? $0.body.text : "")
            }
        }
    }
}
