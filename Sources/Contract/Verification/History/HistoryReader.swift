import UserText

/// A parsed history, with the names that its file used.
public struct ReadHistory: Sendable {
    /// One record for each operation.
    public var operations: [KeyValueOperation] = []
    /// The names of keys, values and processes.
    public var names = HistoryNames()
    /// The format of the file.
    public var format = HistoryFormat.json
    /// The reason why the verdict must be unknown regardless of the operations, or `nil`.
    public var obstacle: String?
    /// Whether every process has its own session. False with more than 65,535 processes.
    public var areSessionsTold = true
    /// Notes on skipped input and on assumptions, a sentence each.
    package var notes: [String] = []
    /// The first line whose time contradicts the order of the file, without an index that settles it.
    package var unsettledLine: Int?

    /// A history without operations.
    public init() {}
}

/// The supported history formats.
public enum HistoryFormat: String, Sendable, Hashable, CaseIterable {
    /// JSON: one object for each operation, or for each event.
    case json = "JSON"
    /// EDN: one map for each event, as Jepsen writes them.
    case edn = "EDN"
    /// Lines of a log: process, type, function and value, as Jepsen logs them.
    case log = "log lines"
}

/// Reads histories of any length in one pass.
///
/// The format is detected from the first bytes. An *event* records that a process began an operation (`invoke`) or
/// completed it: `ok` (it happened), `fail` (it certainly didn't) or `info` (unknown). Events are processed in file
/// order, which their times and indices must confirm (``HistoryClock``). An *operation* record combines invocation and completion
/// (``OperationRecordReader``).
public struct HistoryReader {
    /// The meaning of `fail` for a compare-and-set.
    public enum FailedCompareAndSet: String, Sendable, CaseIterable {
        /// The operation had no effect, for any reason. This is Jepsen's convention.
        case nothing
        /// The value differed from the expected one, as in Jepsen's 2014 tests of etcd.
        case mismatch
    }

    /// The data type that the operations act on.
    public var model: HistoryModel
    /// The meaning of `fail` for a compare-and-set.
    public var failedCompareAndSet: FailedCompareAndSet
    /// The maximum number of operations to read. A longer history can't be checked.
    public var limit: Int
    /// Whether to use file order and ignore the events' times and indices.
    public var ignoresTimes: Bool
    /// The value that every key begins with, written as in the file; nil for none.
    package var initial: String?
    /// The bytes that are parsed while another thread builds operations from those before.
    var batchBytes = 1 << 18

    /// A reader of histories of `model`.
    public init(
        model: HistoryModel, failedCompareAndSet: FailedCompareAndSet = .nothing, limit: Int = 10_000_000,
        ignoresTimes: Bool = false
    ) {
        self.model = model
        self.ignoresTimes = ignoresTimes
        self.failedCompareAndSet = failedCompareAndSet
        self.limit = limit
    }

    /// Reads a history.
    ///
    /// - Parameter source: returns the next chunk, or an empty array at the end.
    public func read(_ source: @escaping () throws(HistoryError) -> [UInt8]) throws(HistoryError) -> ReadHistory {
        let bytes = HistoryBytes(Self.decoded(source))
        try bytes.skipSpace()
        let start = try bytes.lookAhead(1 << 16)
        guard !start.isEmpty else {
            throw HistoryError(line: 0, "the file is empty", remedy: "a history has at least one operation")
        }
        let format = Self.format(ofStart: start)
        var history = HistoryBuilder(self, initial: try initialValue(isJSON: format == .json))
        if format == .log {
            try LogLines(bytes: bytes).read(into: &history)
        } else {
            history = try readMaps(DataReader(bytes, isJSON: format == .json), into: history)
        }
        return try history.finished(format)
    }

    /// Wraps a source, so that it gives UTF-8 with uniform line ends.
    package static func decoded(
        _ source: @escaping () throws(HistoryError) -> [UInt8]
    ) -> () throws(HistoryError) -> [UInt8] {
        var decoder = TextDecoder()
        var hasEnded = false
        return { () throws(HistoryError) -> [UInt8] in
            while !hasEnded {
                let piece = try source()
                hasEnded = piece.isEmpty
                do throws(TextDecoder.Failure) {
                    let text = try decoder.decode(piece, isLast: hasEnded)
                    if !text.isEmpty { return text }
                } catch {
                    throw HistoryError(line: 0, error.what, remedy: error.remedy)
                }
            }
            return []
        }
    }

    /// The format that a text begins in. The lines of a log may begin with a bracket too: `[2024-05-01 ...`.
    package static func format(ofStart start: ArraySlice<UInt8>) -> HistoryFormat {
        func skippingSpace(_ text: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
            var rest = text.drop { $0 <= 32 || $0 == UInt8(ascii: ",") }
            while rest.first == UInt8(ascii: ";") { rest = rest.drop { $0 != UInt8(ascii: "\n") }.drop { $0 <= 32 } }
            return rest
        }
        let isList = start.first.map("[(".utf8.contains) == true
        let rest = isList ? skippingSpace(start.dropFirst()) : start
        switch rest.first {
        // The first key of the first map identifies the format: a keyword means EDN, a string means JSON.
        case UInt8(ascii: "{"): return skippingSpace(rest.dropFirst()).first == UInt8(ascii: "\"") ? .json : .edn
        case UInt8(ascii: "#"): return rest.dropFirst().first.map { $0 > 32 && !$0.isDigit } == true ? .edn : .log
        case nil, UInt8(ascii: "]"), UInt8(ascii: ")"), UInt8(ascii: "["): return isList ? .edn : .log
        default: return .log
        }
    }

    /// The initial value; nil if there is none. A word that is no keyword is a string, since a shell removes quotes.
    private func initialValue(isJSON: Bool) throws(HistoryError) -> DataValue? {
        guard let initial else { return nil }
        var reader = DataReader(HistoryBytes(of: Array(initial.utf8)), isJSON: isJSON)
        guard let value = try? reader.next(), (try? reader.bytes.skipSpace()) != nil, try reader.bytes.peek() == nil
        else {
            return .text(Array(initial.utf8))
        }
        if case .symbol(let word) = value, word.first != UInt8(ascii: ":") { return .text(word) }
        return value == .null ? nil : value
    }

    private func readMaps(_ reader: DataReader, into history: HistoryBuilder) throws(HistoryError) -> HistoryBuilder {
        let queue = BuilderQueue(history, batchBytes: batchBytes)
        do {
            try parseMaps(reader, into: queue)
        } catch {
            // The builder's error or limit lies earlier in the file.
            guard try queue.finished().isFull else { throw error }
        }
        return try queue.finished()
    }

    private func parseMaps(_ reader: DataReader, into history: BuilderQueue) throws(HistoryError) {
        var (reader, layout, skipped) = (reader, EventLayout(), SkippedFields())
        let bytes = reader.bytes
        var isInList = try bytes.peek().map("[(".utf8.contains) == true
        if isInList { bytes.advance() }
        while !history.hasEnded {
            try bytes.skipSpace()
            guard let byte = try bytes.peek() else {
                guard isInList else { return }
                throw HistoryError(
                    line: bytes.line, "the file ends before its outer list is closed",
                    remedy: "it was cut off: copy it again, or close the list after the last event")
            }
            if isInList, byte == UInt8(ascii: "]") || byte == UInt8(ascii: ")") {
                bytes.advance()
                isInList = false
                continue
            }
            let line = bytes.line
            var event = HistoryEvent(line: line)
            if reader.readUsual(&event, &layout, skipped) {
                history.add(consume event, endingAt: bytes.position)
                continue
            }
            guard let value = try reader.next(), !value.isDiscarded else { continue }
            history.add(value, line: line, endingAt: bytes.position)
            skipped = history.skippedFields
        }
    }
}
