/// The skipped input and the assumptions of a history's reader. Each could change a verdict, so the output lists them.
struct HistoryNotes {
    /// Something that is counted.
    enum Kind: Int, CaseIterable {
        case otherLine, nemesis, namedProcess, unknownField, trailingText
        case missingValue, changedValue, keptValue, earlyTime, unreadableTime, failedCompareAndSet, unanswered
        case unansweredRead, missingExpectation, increment, lockPair, lockValue, unsettledTime

        /// The counted input, and its treatment.
        fileprivate var words: (subject: String, treatment: String) {
            switch self {
            case .otherLine: ("lines without an event", "skipped")
            case .nemesis: ("events of the nemesis or another process that is no client", "skipped")
            case .namedProcess: ("operations whose process has a name and no number", "judged as a client's")
            case .unknownField: ("fields that aren't read", "skipped")
            case .trailingText: ("lines with more text after the value", "that text is skipped")
            case .missingValue: ("answered reads without a value", "taken to have read nil")
            case .changedValue: ("writes that ended with another value than they began with", "the last one counts")
            case .keptValue: ("writes that ended without their value", "the invocation's value counts")
            case .earlyTime: ("events whose time is before an earlier event's", "taken in the order of their indices")
            case .unsettledTime:
                ("events without an index whose time steps back", "taken in the order of the file")
            case .unreadableTime: ("times or indices that are no whole number", "taken in the order of the file")
            case .failedCompareAndSet: ("failed cas", "taken to have had no effect, for any reason (--failed-cas)")
            case .unanswered: ("writes without an answer", "each may have happened at any later time, or never")
            case .unansweredRead: ("reads without an answer", "skipped")
            case .missingExpectation: ("cas without 'expected'", "taken to expect nil")
            case .increment: ("increments", #"a read or write of their counter has {"integer":5}; 5 is another value"#)
            case .lockPair: ("lock operations with a value such as [1 2]", "its first part names the lock")
            case .lockValue: ("lock operations with a value", "it is skipped; a lock's name goes in :key")
            }
        }
    }

    private static let mostFieldNames = 8

    private var counts = [Int](repeating: 0, count: Kind.allCases.count)
    private var firstLines = [Int](repeating: 0, count: Kind.allCases.count)
    private var fieldNames: [String] = []
    /// Unknown fields of earlier events. The notes have their names, so another occurrence only needs to be counted.
    var skippedFields = SkippedFields()
    /// The assumptions about the history as a whole.
    var assumptions: [String] = []

    mutating func count(_ kind: Kind, line: Int, times: Int = 1) {
        if counts[kind.rawValue] == 0 || line < firstLines[kind.rawValue] { firstLines[kind.rawValue] = line }
        counts[kind.rawValue] += times
    }

    mutating func skip(unknownOf fields: HistoryFields) {
        for name in fields.unknown {
            count(.unknownField, line: fields.line)
            guard fieldNames.count < Self.mostFieldNames else { continue }
            let shown = "'\(DataValue.shown(Array(name.prefix(40).utf8)))'"
            if !fieldNames.contains(shown) { fieldNames.append(shown) }
        }
    }

    /// One sentence for each assumption, and for each kind that was met.
    var sentences: [String] {
        assumptions
            + Kind.allCases.filter { counts[$0.rawValue] > 0 }.map { kind in
                let names = kind == .unknownField ? " (\(fieldNames.joined(separator: ", ")))" : ""
                let (subject, treatment) = kind.words
                return
                    "\(subject)\(names): \(counts[kind.rawValue]), from line \(firstLines[kind.rawValue]); \(treatment)"
            }
    }
}
