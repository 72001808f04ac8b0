import ByteCoding
import ProtocolKit
import Testing

@testable import Watching

@Suite("The judge of watches")
struct WatchJudgeTests {
    /// Four writes of one key that are under way together, at the revisions 10, 20, 30 and 40, and one watcher.
    private struct History {
        var judge: WatchJudge
        private var values: [WatchedValue] = []

        init(_ promise: WatchPromise = .complete, overlaps: Bool = true) {
            judge = WatchJudge(watchers: 1, promise: promise)
            for _ in 1...4 { values.append(judge.send(to: 0, bytes: 16, overlaps: overlaps)) }
            judge.watch(0, after: 9)
        }

        mutating func acknowledge(_ writes: ClosedRange<Int> = 1...4) {
            for write in writes { judge.acknowledge(values[write - 1], at: UInt64(10 * write)) }
        }

        /// - Parameter value: the value that comes with the write's revision; by default its own.
        mutating func deliver(_ write: Int, as source: WatchDelivery.Source = .event, value: Bytes? = nil) {
            let value = value ?? values[write - 1].bytes
            judge.judge(WatchDelivery(source: source, revision: UInt64(10 * write), value: value), of: 0, to: 0)
        }

        var words: [String] { judge.properties.map(\.verdict.word) }
    }

    /// A negative write is one that the watcher reads as it begins again.
    @Test(
        "it finds changes that are repeated, out of order or left out, before or after their acknowledgement",
        arguments: [
            ([1, 2, 3, 4], ["correct", "correct"]), ([1, 2, -2, -4], ["correct", "correct"]),
            ([1, 2, 2, 3, 4], ["violated", "correct"]), ([1, 2, 3, 4, 1], ["violated", "correct"]),
            ([1, 2, 3, -2, 4], ["violated", "correct"]), ([1, 2, 4, 3], ["violated", "violated"]),
            ([1, 3, 4], ["correct", "violated"]), ([4], ["correct", "violated"]),
            ([1, 2, 3], ["correct", "unknown"]), ([-4], ["unknown", "unknown"]), ([], ["unknown", "unknown"]),
        ] as [([Int], [String])], [true, false])
    func order(_ run: (seen: [Int], words: [String]), isAcknowledgedFirst: Bool) {
        var history = History()
        if isAcknowledgedFirst { history.acknowledge() }
        for write in run.seen { history.deliver(abs(write), as: write < 0 ? .read : .event) }
        if !isAcknowledgedFirst { history.acknowledge() }
        #expect(history.words == run.words)
    }

    @Test(
        "it finds a value that isn't that of its revision",
        arguments: [
            WatchedValue(number: 3, count: 16).bytes, WatchedValue(number: 99, count: 16).bytes,
            Bytes(WatchedValue(number: 2, count: 15).bytes.array + [WatchedValue(number: 1, count: 16).bytes[15]]),
            WatchedValue(number: 2, count: 15).bytes, Bytes(WatchedValue(number: 2, count: 15).bytes.array + [0]),
            Bytes(),
        ], [true, false])
    func value(_ value: Bytes, isAcknowledgedFirst: Bool) {
        var history = History()
        if isAcknowledgedFirst { history.acknowledge() }
        history.deliver(1)
        history.deliver(2, value: value)
        if !isAcknowledgedFirst { history.acknowledge() }
        #expect(history.words[0] == "violated")
    }

    @Test("a write without an acknowledgement may be delivered or not")
    func unacknowledged() {
        var history = History()
        history.acknowledge(4...4)
        for write in [1, 3, 4] { history.deliver(write) }
        #expect(history.words == ["correct", "correct"])
    }

    @Test("writes that are never under way together don't test the order")
    func oneAtATime() {
        var history = History(overlaps: false)
        history.acknowledge()
        for write in 1...4 { history.deliver(write) }
        #expect(history.words == ["unknown", "unknown"])
    }

    @Test(
        "a watcher that may skip changes must get the last, and be told before it can read it",
        arguments: [(4, .event, "correct"), (2, .probe, "unknown"), (4, .probe, "violated")]
            as [(Int, WatchDelivery.Source, String)])
    func skipping(last: Int, source: WatchDelivery.Source, word: String) {
        var history = History(.ordered)
        history.acknowledge()
        history.deliver(1, as: .read)
        history.deliver(2)
        history.deliver(last, as: source)
        #expect(history.words == [word])
    }

    @Test("it forgets the writes that all watchers have passed", arguments: [true, false])
    func memory(isAcknowledgedFirst: Bool) {
        var history = History()
        if isAcknowledgedFirst { history.acknowledge() }
        for write in 1...4 { history.deliver(write) }
        if !isAcknowledgedFirst { history.acknowledge() }
        #expect(history.judge.heldCount == 1)
    }
}
