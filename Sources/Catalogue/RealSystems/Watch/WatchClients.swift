import ByteCoding
import Measurement
import ProtocolKit

/// The requests of a client that writes or watches keys, on one connection.
protocol WatchRequests {
    /// Writes a key. `then` gets the revision of the write.
    func write(_ key: Int, _ value: Bytes, _ work: Pending, then: @escaping (UInt64) -> Void)
    /// Reads a key, and reports it and every later change until the work fails.
    func watch(
        _ key: Int, _ work: Pending, onChange: @escaping (_ revision: UInt64, _ value: Bytes, _ isFirst: Bool) -> Void)
}

/// The writers and watchers of a load. Each watcher has a connection of its own, and watches every user's key.
final class WatchClients {
    private final class Key {
        var report = WatchReport()
        /// The latest write that each watcher has seen.
        var seen: [UInt64]
        var isWatched = false
        /// The write that waits for watchers, and how many haven't seen it.
        var awaited: (call: Call<WatchReport>, sequence: UInt64, missing: Int)?

        init(watchers: Int) { seen = Array(repeating: 0, count: watchers) }
    }

    private let watchers: [any WatchRequests]
    private var keys: [Int: Key] = [:]

    private init(watchers: [any WatchRequests]) { self.watchers = watchers }

    /// Declares the number of watchers.
    static func option(_ options: inout OptionReader) -> Int {
        options.integer("watchers", 1...1_000, default: 10, "connections that each watch every user's key")
    }

    /// - Parameter make: creates a client in a seat, given a number by which clients are spread over the servers.
    static func make(
        _ seats: [Seat], watchers: Int, _ make: (Seat, _ number: Int) -> any WatchRequests
    ) -> [(WatchedWrite, Call<WatchReport>) -> Void] {
        let all = WatchClients(watchers: (0..<watchers).map { make(seats[$0 % seats.count], $0) })
        return seats.map { seat in
            let writer = make(seat, seat.number)
            return { all.perform($0, by: writer, $1) }
        }
    }

    private func perform(_ write: WatchedWrite, by writer: any WatchRequests, _ call: Call<WatchReport>) {
        let key = keys[write.key] ?? Key(watchers: watchers.count)
        keys[write.key] = key
        writer.write(write.key, write.value, call) { [self] revision in
            call.connection = nil
            key.report.acknowledged.append(.init(revision: revision, sequence: write.sequence))
            key.awaited = (call, write.sequence, key.seen.count { $0 != write.sequence })
            if !key.isWatched {
                key.isWatched = true
                for watcher in watchers.indices { watch(key, write.key, by: watcher, call.hub) }
            }
            answerIfSeen(key)
        }
    }

    private func watch(_ key: Key, _ number: Int, by watcher: Int, _ hub: ClientHub) {
        // A watch has no deadline.
        let work = Pending(hub, started: MonotonicClock.now())
        work.onFailure = { [self] _ in hub.after(Pending.pause) { self.watch(key, number, by: watcher, hub) } }
        watchers[watcher].watch(number, work) { [self] revision, value, isFirst in
            let change = WatchReport.Change(revision: revision, sequence: WatchedWrite.sequence(of: value))
            key.report.deliveries.append(.init(watcher: watcher, change: change, isFirst: isFirst))
            if let awaited = key.awaited, key.seen[watcher] != awaited.sequence, change.sequence == awaited.sequence {
                key.awaited?.missing -= 1
            }
            if key.seen[watcher] != key.awaited?.sequence { key.seen[watcher] = change.sequence }
            answerIfSeen(key)
        }
    }

    private func answerIfSeen(_ key: Key) {
        guard let awaited = key.awaited, awaited.missing == 0, !awaited.call.isOver else { return }
        let report = key.report
        (key.awaited, key.report) = (nil, WatchReport())
        awaited.call.answer(report)
    }
}
