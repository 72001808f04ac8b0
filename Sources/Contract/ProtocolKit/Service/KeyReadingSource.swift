// A lost write shows only if its key is read, and the epilogue of a large load reads only a sample.

/// A judge that knows which keys the load has written.
package protocol KeyListingJudge {
    /// The keys of all writes that may have had an effect; nil if it has let go of a part of the history.
    var writtenKeys: Set<Int64>? { get }
}

/// The source of a load that can read any of its keys.
package protocol KeyReadingSource: OperationSource {
    /// Reads of the written keys that the epilogue may leave out.
    ///
    /// - Parameters:
    ///   - written: see ``KeyListingJudge/writtenKeys``. Nil stands for all keys.
    ///   - most: the keys of each space beyond which an even sample is read.
    static func furtherReads(of written: () -> Set<Int64>?, most: Int, options: WorkloadOptions) -> [Operation]
}

extension RandomAccessCollection {
    /// All elements, or as many as allowed at equal distances.
    package func evenSample(of most: Int) -> [Element] {
        guard count > most else { return Array(self) }
        return (0..<most).map { self[index(startIndex, offsetBy: $0 * count / most)] }
    }
}
