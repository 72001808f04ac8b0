/// Long byte strings that a buffer references instead of copying, each with its position among the buffer's own bytes.
///
/// A one-megabyte value requested by a thousand clients is thus in memory only once.
@usableFromInline
final class SharedPieces {
    /// Shorter byte strings are copied: that costs less than a system call of their own.
    @inlinable static var minimumBytes: Int { 64 << 10 }

    private struct Piece {
        var bytes: Bytes
        /// How many of the buffer's own bytes precede the piece, counted from when the first piece was added.
        var position: Int
    }

    private var pieces: ContiguousArray<Piece> = []
    private var first = 0
    /// How much of the first piece has been taken.
    private var taken = 0
    /// The buffer's own bytes taken since the first piece was added.
    private var passed = 0
    /// The number of unconsumed bytes in all pieces.
    @usableFromInline private(set) var count = 0

    var isEmpty: Bool { first == pieces.count }

    /// The number of the buffer's own bytes that leave before the first piece.
    var ownBytesAhead: Int { pieces[first].position - passed }

    @usableFromInline
    func append(_ bytes: Bytes, behind ownBytes: Int) {
        if isEmpty { passed = 0 }
        pieces.append(Piece(bytes: bytes, position: passed + ownBytes))
        count += bytes.count
    }

    /// Records that own bytes before the first piece have been taken.
    func pass(_ ownBytes: Int) {
        passed += ownBytes
    }

    /// Passes the rest of the first piece to `body` and consumes as many bytes as it used.
    func take(_ body: (UnsafeRawBufferPointer) -> Int) -> Int {
        let used = pieces[first].bytes.withUnsafeBytes { body(UnsafeRawBufferPointer(rebasing: $0[taken...])) }
        guard used > 0 else { return used }
        taken += used
        count -= used
        if taken == pieces[first].bytes.count { removeFirst() }
        return used
    }

    private func removeFirst() {
        // Release the bytes now and the list entry later.
        pieces[first].bytes = Bytes()
        taken = 0
        first += 1
        if first == pieces.count {
            pieces.removeAll(keepingCapacity: pieces.count <= 64)
            first = 0
        } else if first >= 64, first * 2 >= pieces.count {
            pieces.removeFirst(first)
            first = 0
        }
    }
}

extension ByteWriter {
    /// Makes the buffer reference long ``Bytes`` instead of copying them. The buffer must then be drained only with
    /// ``take(_:)``.
    package mutating func shareLongPieces() {
        if shared == nil { shared = SharedPieces() }
    }

    /// Number of bytes waiting, shared pieces included.
    @inlinable
    package var totalCount: Int { count + sharedCount }

    /// Number of bytes waiting in shared pieces.
    @inlinable
    package var sharedCount: Int { shared?.count ?? 0 }

    /// Passes the first contiguous region to `body` and consumes as many bytes as it returns. A negative count is an
    /// error.
    ///
    /// - Parameter body: receives the region and whether more bytes follow it.
    package mutating func take(_ body: (_ region: UnsafeRawBufferPointer, _ hasMore: Bool) -> Int) -> Int {
        guard let shared, !shared.isEmpty else {
            let used = body(readable, false)
            if used > 0 { consume(used) }
            return used
        }
        let ahead = shared.ownBytesAhead
        guard ahead > 0 else {
            let own = count
            return shared.take { [total = own + shared.count] region in body(region, total > region.count) }
        }
        let used = body(UnsafeRawBufferPointer(rebasing: readable[..<ahead]), true)
        if used > 0 {
            consume(used)
            shared.pass(used)
        }
        return used
    }
}
