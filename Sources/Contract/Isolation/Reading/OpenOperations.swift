import Verification

/// Pairs each invocation with the next event of its process.
struct OpenOperations<Content> {
    struct Operation {
        var content: Content
        var time: UInt64
        var line: Int
    }

    private var open: [Int64: Operation] = [:]
    private var seen: Set<Int64> = []

    var processes: Int { seen.count }
    var count: Int { open.count }

    /// The operations that never ended, in the order of the file.
    var unfinished: [(process: Int64, operation: Operation)] {
        open.map { ($0, $1) }.sorted { $0.1.time < $1.1.time }
    }

    mutating func begin(
        _ content: Content, by process: Int64, _ event: EventStream.Event, _ scanner: ValueScanner
    ) throws(HistoryError) {
        seen.insert(process)
        let operation = Operation(content: content, time: event.time, line: event.line)
        guard let before = open.updateValue(operation, forKey: process) else { return }
        throw HistoryError(
            line: event.line,
            "process \(scanner.excerpt(event.process)) begins an operation while the one of line \(before.line) is "
                + "under way", remedy: "give every concurrent process a number of its own, or end the first with :info")
    }

    mutating func end(
        by process: Int64, _ event: EventStream.Event, _ scanner: ValueScanner
    ) throws(HistoryError) -> Operation {
        if let operation = open.removeValue(forKey: process) { return operation }
        throw HistoryError(
            line: event.line,
            "an :\(event.type) of process \(scanner.excerpt(event.process)), which has nothing under way",
            remedy: "every :ok, :fail and :info needs an :invoke of the same process before it")
    }
}
