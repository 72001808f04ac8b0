import Dispatch

/// Feeds a ``HistoryBuilder``. After the start of a long history, another thread builds while the caller parses.
///
/// The result is that of one thread: the builder gets everything in order, and nothing after its first error or limit.
final class BuilderQueue: @unchecked Sendable {  // the caller uses `work` only while the queue is idle
    /// The map of an unusual event, with the number of the batch's usual events before it.
    private typealias Map = (place: Int, value: DataValue, line: Int)

    /// The events of one stretch of the file.
    private struct Batch {
        var events: [HistoryEvent] = []
        var maps: [Map] = []
    }

    /// An object of its own, so that the two threads share no cache line.
    private final class Work {
        var batch = Batch()
        var builder: HistoryBuilder
        var error: HistoryError?

        init(_ builder: HistoryBuilder) { self.builder = builder }

        func run() {
            do {
                try add(batch.events, batch.maps)
            } catch {
                self.error = error
            }
            batch.events.removeAll(keepingCapacity: true)
            batch.maps.removeAll(keepingCapacity: true)
        }

        private func add(_ events: [HistoryEvent], _ maps: [Map]) throws(HistoryError) {
            let span = events.span
            var place = 0
            for number in 0...maps.count {
                let end = number < maps.count ? maps[number].place : span.count
                while place < end, !builder.isFull {
                    try builder.add(span[place])
                    place += 1
                }
                guard number < maps.count, !builder.isFull else { return }
                try builder.add(maps[number].value, line: maps[number].line)
            }
        }
    }

    private let queue = DispatchQueue(label: "coordbench.history")
    private let work: Work
    private let batchBytes: Int
    private var batch = Batch()
    /// The position in the file at which the current batch ends.
    private var batchEnd: Int
    private var isParallel = false
    /// Whether the builder wants no more. It may be two batches late.
    private(set) var hasEnded: Bool
    /// The builder's ``HistoryNotes/skippedFields`` so far. A parser that doesn't know one yet reads a map instead.
    private(set) var skippedFields = SkippedFields()

    init(_ builder: HistoryBuilder, batchBytes: Int) {
        (work, self.batchBytes, batchEnd, hasEnded) = (Work(builder), batchBytes, batchBytes, builder.isFull)
    }

    /// Adds a usual event, which ends at `position` in the file.
    @inline(__always)
    func add(_ event: consuming HistoryEvent, endingAt position: Int) {
        batch.events.append(consume event)
        if position >= batchEnd { handOver(at: position) }
    }

    /// Adds the event or the operation that a map describes.
    func add(_ value: DataValue, line: Int, endingAt position: Int) {
        batch.maps.append((batch.events.count, value, line))
        if position >= batchEnd { return handOver(at: position) }
        // The first events teach the parser the file's fields.
        if !isParallel { catchUp() }
    }

    /// Waits for the builder, and returns it or throws its error.
    func finished() throws(HistoryError) -> HistoryBuilder {
        catchUp()
        if let error = work.error { throw error }
        return work.builder
    }

    private func handOver(at position: Int) {
        guard exchange() else { return }
        (isParallel, batchEnd) = (true, position + batchBytes)
        queue.async { self.work.run() }
    }

    private func catchUp() {
        guard exchange() else { return }
        work.run()
        takeNews()
    }

    /// Waits for the last batch, and puts the current one in its place. Returns false if the builder wants no more.
    private func exchange() -> Bool {
        if isParallel { queue.sync {} }
        takeNews()
        if !hasEnded { swap(&batch, &work.batch) }
        return !hasEnded
    }

    private func takeNews() {
        hasEnded = work.error != nil || work.builder.isFull
        skippedFields = work.builder.notes.skippedFields
    }
}
