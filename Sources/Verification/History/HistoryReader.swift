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
/// order, and their times, if any, must be in the same order. An *operation* record combines invocation and completion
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
        let bytes = HistoryBytes(source)
        // A byte order mark.
        for byte in [0xef, 0xbb, 0xbf] as [UInt8] where try bytes.peek() == byte { bytes.advance() }
        var reader = DataReader(bytes, isJSON: false)
        try reader.skipSpace()
        var history = HistoryBuilder(self)
        let format: HistoryFormat
        switch try bytes.peek() {
        case nil: throw HistoryError(line: 0, "the file is empty", remedy: "a history has at least one operation")
        case UInt8(ascii: "{"), UInt8(ascii: "["), UInt8(ascii: "("), UInt8(ascii: "#"):
            format = try readMaps(bytes, into: &history)
        default:
            try LogLines(bytes: bytes).read(into: &history)
            format = .log
        }
        return try history.finished(format)
    }

    private func readMaps(_ bytes: HistoryBytes, into history: inout HistoryBuilder) throws(HistoryError)
        -> HistoryFormat
    {
        var opening: UInt8?
        if let byte = try bytes.peek(), byte == UInt8(ascii: "[") || byte == UInt8(ascii: "(") {
            opening = byte
            bytes.advance()
        }
        var lookahead = DataReader(bytes, isJSON: false)
        try lookahead.skipSpace()
        // The first key of the first map identifies the format: a keyword means EDN, a string means JSON.
        var isFirst = true
        var reader = lookahead
        while true {
            try reader.skipSpace()
            guard let byte = try bytes.peek() else {
                if opening == nil { break }
                throw HistoryError(
                    line: bytes.line, "the file ends before its outer list is closed",
                    remedy: "it was cut off: copy it again, or close the list after the last event")
            }
            if opening != nil, byte == UInt8(ascii: "]") || byte == UInt8(ascii: ")") {
                bytes.advance()
                opening = nil
                continue
            }
            if isFirst, byte == UInt8(ascii: "{") {
                isFirst = false
                if try Self.isJSON(bytes) { reader = DataReader(bytes, isJSON: true) }
                let line = bytes.line
                try history.add(.map(try reader.pairsOfOpenMap(line)), line: line)
            } else {
                let line = bytes.line
                guard let value = try reader.next(), value != DataReader.discarded else { continue }
                try history.add(value, line: line)
            }
            if history.isFull { break }
        }
        return reader.isJSON ? .json : .edn
    }

    /// Consumes a map's opening brace and returns whether its first key is a string.
    private static func isJSON(_ bytes: HistoryBytes) throws(HistoryError) -> Bool {
        bytes.advance()
        var reader = DataReader(bytes, isJSON: false)
        try reader.skipSpace()
        return try bytes.peek() == UInt8(ascii: "\"")
    }
}
