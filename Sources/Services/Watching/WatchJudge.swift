import ProtocolKit
import Verification

/// Judges each acknowledgement and each delivery when it arrives, whatever becomes of the write's operation.
///
/// Either may be the first news of a change. The judge forgets a change once it is acknowledged and all watchers have
/// passed it.
package struct WatchJudge: Sendable {
    private struct Write {
        let key: Int
        let value: WatchedValue
        /// Whether it was sent while an earlier write of its key was under way.
        let overlaps: Bool
        var revision: UInt64?
        var isAcknowledged = false
        /// Whether all watchers have seen a later revision.
        var isPassed = false
    }

    private struct Watcher {
        /// The highest revision that it has seen, or the one after which its watch began.
        var seen: UInt64 = 0
        /// It must have been told of all changes after this revision, up to `seen`.
        var since: UInt64 = 0
        var hasSeenAny = false
    }

    private struct Key {
        var watchers: [Watcher]
        /// The known changes that some watcher hasn't passed, by revision.
        var changes: [(revision: UInt64, write: UInt64)] = []
        var latestAcknowledged: UInt64 = 0
    }

    private let promise: WatchPromise
    private let watchers: Int
    private var keys: [Int: Key] = [:]
    private var writes: [UInt64: Write] = [:]
    private var (order, completeness) = (Verdict.correct, Verdict.correct)
    private var (sent, acknowledged, deliveries) = (UInt64(0), 0, 0)
    /// The evidence: events of writes that could have overtaken another.
    private var overlapping = 0

    package init(watchers: Int, promise: WatchPromise) { (self.watchers, self.promise) = (watchers, promise) }

    /// The number of writes that the judge remembers.
    package var heldCount: Int { writes.count }

    // MARK: The load's news

    /// Returns the value for a new write.
    ///
    /// - Parameter overlaps: whether an earlier write of the key hasn't reached all watchers.
    package mutating func send(to key: Int, bytes: Int, overlaps: Bool) -> WatchedValue {
        sent += 1
        let value = WatchedValue(number: sent, count: bytes)
        writes[sent] = Write(key: key, value: value, overlaps: overlaps)
        if keys[key] == nil { keys[key] = Key(watchers: Array(repeating: Watcher(), count: watchers)) }
        return value
    }

    package mutating func acknowledge(_ value: WatchedValue, at revision: UInt64) {
        guard let write = writes[value.number], var key = keys.removeValue(forKey: write.key) else { return }
        acknowledged += 1
        key.latestAcknowledged = max(key.latestAcknowledged, revision)
        place(write, at: revision, in: &key, toldTo: nil)
        keys[write.key] = key
        if write.isPassed { writes[value.number] = nil } else { writes[value.number]?.isAcknowledged = true }
    }

    /// Notes that all watchers of a key are to be told of the changes after a revision.
    package mutating func watch(_ key: Int, after revision: UInt64) {
        keys[key]?.watchers = Array(repeating: Watcher(seen: revision, since: revision), count: watchers)
    }

    package mutating func judge(_ delivery: WatchDelivery, of name: Int, to number: Int) {
        guard var key = keys.removeValue(forKey: name) else { return }
        defer { keys[name] = key }
        deliveries += 1
        if let other = delivery.otherChange {
            order.add(number, name, "was told of \(other) at revision \(delivery.revision)")
        }
        judgeRevision(of: delivery, to: number, in: key, named: name)
        if let value = WatchedValue(delivery.value), let write = writes[value.number], write.key == name,
            write.value == value
        {
            place(write, at: delivery.revision, in: &key, toldTo: number)
            if write.overlaps, delivery.source == .event { overlapping += 1 }
        } else {
            order.add(number, name, "saw a value at revision \(delivery.revision) that wasn't written there")
        }
        if delivery.source != .event { key.watchers[number].since = delivery.revision }
        // A server that is behind the writer's may show an older state to a watcher that has seen nothing yet.
        let highest = key.watchers[number].hasSeenAny || delivery.source == .event ? key.watchers[number].seen : 0
        (key.watchers[number].seen, key.watchers[number].hasSeenAny) = (max(highest, delivery.revision), true)
        forgetPassedChanges(of: &key)
    }

    // MARK: Rules

    private mutating func judgeRevision(of delivery: WatchDelivery, to number: Int, in key: Key, named name: Int) {
        let (watcher, revision) = (key.watchers[number], delivery.revision)
        switch delivery.source {
        case .read where !watcher.hasSeenAny: break
        case .read where revision < watcher.seen, .probe where revision < watcher.seen:
            order.add(number, name, "read revision \(revision) after revision \(watcher.seen)")
        case .probe where revision > watcher.seen:
            order.add(number, name, "read revision \(revision), and its watch of revision \(watcher.seen) hadn't fired")
        case .read, .probe: break
        case .event where revision <= watcher.seen:
            order.add(number, name, "was told of revision \(revision) after revision \(watcher.seen)")
        case .event:
            guard let next = key.changes.first(where: { $0.revision > watcher.seen }), next.revision < revision else {
                return
            }
            completeness.add(number, name, "was told of revision \(revision), and not of revision \(next.revision)")
        }
    }

    /// Holds a write's revision against the earlier news of it. Watchers that have passed a new change have missed it.
    ///
    /// - Parameter watcher: the watcher that has seen the write there; nil for the writer.
    private mutating func place(_ write: Write, at revision: UInt64, in key: inout Key, toldTo watcher: Int?) {
        if let known = write.revision {
            guard known != revision else { return }
            return order.add(watcher, write.key, "found the write of revision \(known) at revision \(revision)")
        }
        let place = key.changes.lastIndex { $0.revision <= revision }
        if let place, key.changes[place].revision == revision {
            return order.add(watcher, write.key, "found another write at revision \(revision) than was known there")
        }
        writes[write.value.number]?.revision = revision
        key.changes.insert((revision, write.value.number), at: place.map { $0 + 1 } ?? 0)
        guard let late = key.watchers.firstIndex(where: { $0.since < revision && revision < $0.seen }) else { return }
        completeness.add(
            late, write.key, "was told of revision \(key.watchers[late].seen), and not of revision \(revision)")
    }

    private mutating func forgetPassedChanges(of key: inout Key) {
        while let first = key.changes.first, key.watchers.allSatisfy({ $0.hasSeenAny && $0.seen > first.revision }) {
            key.changes.removeFirst()
            if writes[first.write]?.isAcknowledged == true {
                writes[first.write] = nil
            } else {
                writes[first.write]?.isPassed = true
            }
        }
    }

    // MARK: Verdicts

    /// `ordered` and, if it is promised, `complete`.
    package var properties: [JudgedProperty] {
        let untested =
            deliveries == 0
            ? "no watcher was told of a change" : "no watcher was told of a change while another was under way"
        let evidence = overlapping > 0 ? Verdict.correct : .unknown(reason: untested)
        let delivered = undelivered.combined(with: evidence)
        let verdicts =
            promise == .complete
            ? [("ordered", order.combined(with: evidence)), ("complete", completeness.combined(with: delivered))]
            : [("ordered", order.combined(with: delivered))]
        let basis = "\(deliveries) deliveries of \(acknowledged) writes, \(overlapping) with another write under way"
        return verdicts.map { JudgedProperty(property: $0, verdict: $1, basis: basis) }
    }

    /// Unknown if a watcher lacks an acknowledged write, which may be lost or only late.
    private var undelivered: Verdict {
        for (name, key) in keys.sorted(by: { $0.key < $1.key }) {
            guard let watcher = key.watchers.firstIndex(where: { $0.seen < key.latestAcknowledged }) else { continue }
            return .unknown(
                reason: "watcher \(watcher) of key \(name) wasn't told of revision \(key.latestAcknowledged) by the "
                    + "end of the run; if the servers are only slow, use a longer --timeout")
        }
        return .correct
    }
}

extension Verdict {
    /// Adds a violation that a watcher has met, or the writer if that is nil.
    fileprivate mutating func add(_ watcher: Int?, _ key: Int, _ text: @autoclosure () -> String) {
        guard !isViolated else { return }
        let actor = watcher.map { "watcher \($0)" } ?? "a writer"
        self = .violated(Counterexample(summary: "\(actor) of key \(key) \(text())"))
    }
}
