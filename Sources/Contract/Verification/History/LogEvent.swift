import UserText

/// The places of an event's words in a line of a log: a process, directly followed by a type and a function.
package struct LogEvent {
    package let process: Range<Int>
    /// The type and the function, with their colons. The value follows the function.
    package let type: Range<Int>
    package let function: Range<Int>

    /// Finds the first event among the bytes of `line`; nil if it has none.
    package init?(in bytes: UnsafeBufferPointer<UInt8>, line: Range<Int>) {
        func word(after last: Range<Int>) -> Range<Int> {
            let word = bytes[last.upperBound..<line.upperBound].drop(while: \.isSpace).prefix { !$0.isSpace }
            return word.startIndex..<word.endIndex
        }
        var first = word(after: line.prefix(0))
        var second = word(after: first)
        while case let third = word(after: second), !third.isEmpty {
            if bytes[second.lowerBound] == UInt8(ascii: ":"), bytes[third.lowerBound] == UInt8(ascii: ":"),
                let process = Self.process(bytes[first], before: bytes[second])
            {
                (self.process, type, function) = (process, second, third)
                return
            }
            (first, second) = (second, third)
        }
        return nil
    }

    /// The process in a word: a number or the nemesis, or any other name before a known type.
    private static func process(_ word: Slice<UnsafeBufferPointer<UInt8>>, before type: some Collection<UInt8>)
        -> Range<Int>?
    {
        let (text, whole) = (String(decoding: word, as: UTF8.self), word.startIndex..<word.endIndex)
        if Int64(text) != nil || text == ":nemesis" || text == "nemesis" { return whole }
        let name = String(decoding: type.dropFirst(), as: UTF8.self).lowercased()
        // `:type :ok :f` is a part of a map, as in the analysis at the end of a log.
        guard HistoryEvent.EventType(rawValue: name) != nil, !text.hasSuffix(":type") else { return nil }
        guard let last = word.split(whereSeparator: ":]".utf8.contains).last,
            Int64(String(decoding: last, as: UTF8.self)) != nil
        else { return whole }
        return last.startIndex..<last.endIndex
    }
}
