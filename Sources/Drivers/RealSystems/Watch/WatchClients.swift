import Watching
import Measurement
import ProtocolKit
import Synchronization

/// The writers and watchers of a load. Each watcher has a connection of its own, and watches every key.
final class WatchClients {
    private struct Watcher {
        /// The highest revision that it has seen. A new watch goes on from there.
        var seen: UInt64
        weak var watch: Pending?
        var isProbing = false
    }

    /// A write that hasn't ended.
    private final class Write {
        let call: Call<Void>
        /// Its revision; `.max` until it is acknowledged.
        var revision = UInt64.max
        /// The number of watchers that haven't reached the revision.
        var missing = Int.max
        /// The watchers that a partition separates from the writer. They are judged, but not awaited.
        var cutOff: [Int] = []

        init(_ call: Call<Void>) { self.call = call }
    }

    private typealias Client = (requests: any WatchRequests, seat: Seat)

    private final class Key {
        let number: Int
        /// The acknowledgements after which the watches begin.
        var backlog: Int
        /// Empty until the watches begin.
        var watchers: [Watcher] = []
        var writes: [Write] = []
        /// The lowest and the highest acknowledged revision.
        var (first, latest) = (UInt64.max, UInt64(0))
        /// The value of `latest` at the last patrol.
        var due: UInt64 = 0

        init(_ number: Int, backlog: Int) { (self.number, self.backlog) = (number, backlog) }
    }

    /// How long a watcher may lag behind an acknowledged write before it is probed, at least.
    private static let patience = UInt64.milliseconds(100)

    private let hub: ClientHub
    private let watchers: [Client]
    private let notes: ServerNotes
    private var keys: [Int: Key] = [:]

    private init(_ hub: ClientHub, watchers: [Client], notes: ServerNotes) {
        (self.hub, self.watchers, self.notes) = (hub, watchers, notes)
    }

    /// Declares the number of watchers.
    static func option(_ options: inout OptionReader) -> Int {
        options.integer("watchers", 1...1_000, default: 10, "connections that each watch every user's key")
    }

    /// - Parameters:
    ///   - notes: gets the judge.
    ///   - make: creates a client in a seat, given a number by which clients are spread over the servers.
    static func make(
        _ seats: [Seat], watchers: Int, promise: WatchPromise, notes: ServerNotes,
        _ make: (Seat, _ number: Int) -> any WatchRequests
    ) -> [(WatchedWrite, Call<Void>) -> Void] {
        notes.watches.withLock { $0 = WatchJudge(watchers: watchers, promise: promise) }
        let clients = (0..<watchers).map { number -> Client in
            let seat = seats[number % seats.count]
            return (make(seat, number), seat)
        }
        let all = WatchClients(seats[0].hub, watchers: clients, notes: notes)
        all.patrol()
        return seats.map { seat in
            let writer: Client = (make(seat, seat.number), seat)
            return { all.perform($0, by: writer, $1) }
        }
    }

    // MARK: Writers

    private func perform(_ order: WatchedWrite, by writer: Client, _ call: Call<Void>) {
        let key = keys[order.key] ?? Key(order.key, backlog: order.count)
        keys[order.key] = key
        guard order.count > 1 else { return write(key, bytes: order.valueBytes, by: writer, call) }
        (call.restart, call.mayHaveEffect) = (nil, true)
        var left = order.count
        for _ in 0..<order.count {
            let part = Call<Void>(hub, started: call.started) { [unowned self, unowned key] outcome in
                left -= 1
                guard case .failure(let failure) = outcome else { return left == 0 ? call.answer(()) : () }
                countDown(key)
                call.fail(.unknown(failure.error, failure.text))
            }
            hub.watch(part)
            write(key, bytes: order.valueBytes, by: writer, part)
        }
    }

    private func write(_ key: Key, bytes: Int, by writer: Client, _ call: Call<Void>) {
        key.writes.removeAll { $0.call.isOver || $0.call === call }
        let (write, name, overlaps) = (Write(call), key.number, !key.writes.isEmpty)
        key.writes.append(write)
        guard let value = notes.watches.withLock({ $0?.send(to: name, bytes: bytes, overlaps: overlaps) }) else {
            preconditionFailure("the judge is made with the clients")
        }
        writer.requests.write(name, value.bytes, call) { [self] revision in
            // A slow watcher is no reason to give up the writer's connection.
            call.connection = nil
            notes.watches.withLock { $0?.acknowledge(value, at: revision) }
            (key.first, key.latest) = (min(key.first, revision), max(key.latest, revision))
            write.revision = revision
            write.missing = 0
            for number in watchers.indices where key.watchers.isEmpty || key.watchers[number].seen < revision {
                if watchers[number].seat.isBeside(writer.seat) {
                    write.missing += 1
                } else {
                    write.cutOff.append(number)
                }
            }
            countDown(key)
            if write.missing == 0 { call.answer(()) }
        }
    }

    /// Counts a write that is acknowledged or has failed, and begins the watches after the last of the backlog.
    private func countDown(_ key: Key) {
        key.backlog -= 1
        guard key.backlog <= 0, key.watchers.isEmpty, key.first != .max else { return }
        let (name, start) = (key.number, max(1, key.first) - 1)
        notes.watches.withLock { $0?.watch(name, after: start) }
        key.watchers = Array(repeating: Watcher(seen: start), count: watchers.count)
        for watcher in watchers.indices { watch(key, by: watcher) }
    }

    // MARK: Watchers

    private func watch(_ key: Key, by watcher: Int) {
        // A watch has no deadline.
        let work = Pending(hub, started: MonotonicClock.now())
        work.onFailure = { [self] _ in hub.after(Pending.pause) { self.watch(key, by: watcher) } }
        key.watchers[watcher].watch = work
        watchers[watcher].requests.watch(key.number, after: key.watchers[watcher].seen, work) { [self] in
            take($0, of: key, by: watcher)
        }
    }

    private func take(_ delivery: WatchDelivery, of key: Key, by watcher: Int) {
        let (name, before) = (key.number, key.watchers[watcher].seen)
        notes.watches.withLock { $0?.judge(delivery, of: name, to: watcher) }
        guard delivery.revision > before else { return }
        key.watchers[watcher].seen = delivery.revision
        if delivery.source == .probe {
            key.watchers[watcher].watch?.fail(.unknown(.disconnected, "the server has lost a watch"))
        }
        var reached: [Call<Void>] = []
        for write in key.writes where before < write.revision && write.revision <= delivery.revision {
            guard !write.cutOff.contains(watcher) else { continue }
            write.missing -= 1
            if write.missing == 0 { reached.append(write.call) }
        }
        for call in reached { call.answer(()) }
    }

    /// Probes the watchers that lack a write which was acknowledged before the last patrol.
    private func patrol() {
        hub.after(Self.patience) { self.patrol() }
        for key in keys.values {
            for (number, watcher) in key.watchers.enumerated() where watcher.seen < key.due && !watcher.isProbing {
                key.watchers[number].isProbing = true
                let work = hub.background()
                work.giveBack = { key.watchers[number].isProbing = false }
                watchers[number].requests.probe(key.number, work) { [self] in take($0, of: key, by: number) }
            }
            key.due = key.latest
        }
    }
}
