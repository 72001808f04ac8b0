import UserText

/// Reads events from the lines of a log, as Jepsen writes them:
///
///     INFO  jepsen.util - 4	:invoke	:write	0
///     [2024-05-01 10:00:00,123] INFO jepsen.util: 2 :ok :cas [1 0]
///
/// A line with a process, directly followed by a type and a function, is an event, whatever comes before them. All
/// other lines are skipped and counted, but an event of an unknown type is an error.
struct LogLines {
    let bytes: HistoryBytes

    func read(into history: inout HistoryBuilder) throws(HistoryError) {
        var (hasEvents, firstMap) = (false, Int?.none)
        while !history.isFull {
            let line = bytes.line
            guard let text = try bytes.restOfLine(atMost: InputLimit.line.bytes) else { break }
            if let event = try event(text, line, &history.notes) {
                hasEvents = true
                try history.add(event)
            } else if !text.allSatisfy(\.isSpace) {
                history.notes.count(.otherLine, line: line)
                if text.contains(UInt8(ascii: "{")) { firstMap = firstMap ?? line }
            }
        }
        guard !hasEvents, let firstMap else { return }
        throw HistoryError(
            line: firstMap, "a map in a file that begins with other text",
            remedy: "a history of maps has nothing else in it: remove titles and the prefixes of lines")
    }

    private func event(_ text: [UInt8], _ line: Int, _ notes: inout HistoryNotes) throws(HistoryError) -> HistoryEvent?
    {
        guard let words = text.withUnsafeBufferPointer({ LogEvent(in: $0, line: 0..<$0.count) }) else { return nil }
        let type = String(decoding: text[words.type].dropFirst(), as: UTF8.self).lowercased()
        let function = String(decoding: text[words.function].dropFirst(), as: UTF8.self).lowercased()
        let process: DataValue =
            Int64(String(decoding: text[words.process], as: UTF8.self)).map { .integer($0) }
            ?? .symbol(text[words.process].filter { $0 != UInt8(ascii: "\"") })
        var event = HistoryEvent(
            process: process, type: try HistoryEvent.EventType(parsing: type, line: line), function: function,
            line: line)
        // The nemesis logs any text as its value.
        if event.client != nil { try Self.readValue(text[words.function.upperBound...], into: &event, &notes) }
        return event
    }

    private static func readValue(
        _ text: ArraySlice<UInt8>, into event: inout HistoryEvent, _ notes: inout HistoryNotes
    ) throws(HistoryError) {
        var reader = DataReader(HistoryBytes(of: Array(text)), isJSON: false)
        do {
            if let value = try reader.next() { event.setValue(value) }
            try reader.bytes.skipSpace()
            if event.type == .ok || event.type == .invoke, try reader.bytes.peek() != nil {
                notes.count(.trailingText, line: event.line)
            }
        } catch {
            throw HistoryError(line: event.line, error.what, remedy: error.remedy)
        }
    }
}
