import ByteCoding
import ProtocolKit

/// The ids of the users that a ``TransferMemory`` has evicted, in bounded memory.
///
/// A range of users stands for all their ids up to a sequence number. Once there are too many ranges, the nearest are
/// joined. So the set may contain an id that was never used, but never lacks one that was.
struct ForgottenUsers: Sendable {
    private struct Span {
        var first: UInt32
        var last: UInt32
        /// The highest sequence number of these users.
        var newest: UInt32
    }

    /// Disjoint, and ordered by user.
    private var spans: [Span] = []
    private let limit: Int

    /// - Parameter limit: the maximum number of ranges, at least 2.
    init(limit: Int) { self.limit = max(2, limit) }

    var isEmpty: Bool { spans.isEmpty }

    /// The position of the first range that doesn't end before a user.
    private func place(of user: UInt32) -> Int {
        var (low, high) = (0, spans.count)
        while low < high {
            let middle = (low + high) / 2
            if spans[middle].last < user { low = middle + 1 } else { high = middle }
        }
        return low
    }

    /// The highest sequence number of a user that may have been forgotten; nil if none has.
    func newest(of user: UInt32) -> UInt32? {
        let place = place(of: user)
        return place < spans.count && spans[place].first <= user ? spans[place].newest : nil
    }

    /// Adds a user's ids up to a sequence number.
    mutating func insert(_ user: UInt32, upTo newest: UInt32) {
        let place = place(of: user)
        if place < spans.count, spans[place].first <= user {
            spans[place].newest = max(spans[place].newest, newest)
            return
        }
        spans.insert(Span(first: user, last: user, newest: newest), at: place)
        if spans.count > limit { joinNearest() }
    }

    /// Halves the number of ranges by closing the narrowest gaps.
    private mutating func joinNearest() {
        let gaps = spans.indices.dropFirst().map { (width: spans[$0].first - spans[$0 - 1].last, place: $0) }
        let closed = Set(gaps.sorted { $0 < $1 }.prefix(spans.count / 2).map(\.place))
        var joined: [Span] = []
        for (place, span) in spans.enumerated() {
            if closed.contains(place), let before = joined.popLast() {
                joined.append(Span(first: before.first, last: span.last, newest: max(before.newest, span.newest)))
            } else {
                joined.append(span)
            }
        }
        spans = joined
    }

    // MARK: Checkpoints

    func write(into writer: inout ByteWriter) {
        writer.write(UInt32(spans.count))
        for span in spans { writer.write(span.first, span.last, span.newest) }
    }

    mutating func restore(from reader: inout ByteReader) throws(WireError) {
        for _ in 0..<(try reader.readCount(limit: limit, of: "number of ranges of users")) {
            let span = try Span(first: reader.read(), last: reader.read(), newest: reader.read())
            guard span.first <= span.last, spans.last.map({ $0.last < span.first }) ?? true else {
                throw .invalid(what: "range of users")
            }
            spans.append(span)
        }
    }
}
