#if canImport(Glibc)
    import Glibc
#else
    import Darwin
#endif

/// A cheap slice of immutable bytes: 16 bytes wide, sharing its storage.
///
/// Entries of a log, keys and values travel as `Bytes`, so that decoding a batch costs one allocation for the batch and
/// none for each piece. A slice keeps the whole storage alive, so copy long-lived slices with ``compacted()``.
public struct Bytes: Sendable {
    @usableFromInline var storage: [UInt8]
    @usableFromInline var lower: UInt32
    @usableFromInline var upper: UInt32

    /// Wraps a whole array without copying it.
    @inlinable
    public init(_ array: [UInt8]) {
        precondition(array.count <= Int(UInt32.max), "Bytes holds at most 4 GiB")
        storage = array
        lower = 0
        upper = UInt32(truncatingIfNeeded: array.count)
    }

    @inlinable
    init(storage: [UInt8], lower: UInt32, upper: UInt32) {
        self.storage = storage
        self.lower = lower
        self.upper = upper
    }

    /// An empty slice, which doesn't allocate.
    @inlinable
    public init() {
        self.init([])
    }

    /// A copy of a memory region.
    @inlinable
    public init(copying region: UnsafeRawBufferPointer) {
        self.init([UInt8](region))
    }

    /// The UTF-8 form of a text.
    public init(_ text: String) {
        self.init(Array(text.utf8))
    }

    /// Number of bytes.
    @inlinable
    public var count: Int { Int(upper &- lower) }

    /// Whether there are no bytes.
    @inlinable
    public var isEmpty: Bool { upper == lower }

    /// The byte at an offset from the slice's start.
    @inlinable
    public subscript(offset: Int) -> UInt8 {
        precondition(offset >= 0 && offset < count, "offset \(offset) outside \(count) bytes")
        return storage[Int(lower) + offset]
    }

    /// The bytes in a range of offsets from the slice's start, sharing storage.
    @inlinable
    public subscript(range: Range<Int>) -> Bytes {
        precondition(range.lowerBound >= 0 && range.upperBound <= count, "range \(range) outside \(count) bytes")
        return Bytes(
            storage: storage, lower: lower &+ UInt32(truncatingIfNeeded: range.lowerBound),
            upper: lower &+ UInt32(truncatingIfNeeded: range.upperBound))
    }

    /// The slice from `before` bytes ahead of this one to the end of `other`; nil unless the two are adjacent in the
    /// same storage.
    @inlinable
    public func joined(to other: Bytes, before: Int) -> Bytes? {
        guard upper == other.lower, Int(lower) >= before,
            storage.withUnsafeBufferPointer({ $0.baseAddress })
                == other.storage.withUnsafeBufferPointer({ $0.baseAddress })
        else { return nil }
        return Bytes(storage: storage, lower: lower &- UInt32(truncatingIfNeeded: before), upper: other.upper)
    }

    /// The slice extended by the `count` preceding bytes of its storage; nil if there are fewer.
    @inlinable
    public func preceded(by count: Int) -> Bytes? {
        guard Int(lower) >= count else { return nil }
        return Bytes(storage: storage, lower: lower &- UInt32(truncatingIfNeeded: count), upper: upper)
    }

    /// Gives access to the bytes in place.
    @inlinable
    public func withUnsafeBytes<Result, Failure: Error>(
        _ body: (UnsafeRawBufferPointer) throws(Failure) -> Result
    ) throws(Failure) -> Result {
        let lower = Int(lower)
        let upper = Int(upper)
        return try storage.withUnsafeBufferPointer { (region: UnsafeBufferPointer<UInt8>) throws(Failure) -> Result in
            try body(UnsafeRawBufferPointer(UnsafeBufferPointer(rebasing: region[lower..<upper])))
        }
    }

    /// Asks the processor to load the first few hundred bytes into its cache. Its own prefetcher follows longer runs.
    @inlinable @inline(__always)
    package func prefetch() {
        storage.withUnsafeBufferPointer {
            if let base = $0.baseAddress { ByteCoding.prefetch(base + Int(lower), bytes: min(count, 384)) }
        }
    }

    /// The size of the storage that it is a slice of.
    @inlinable
    package var storageBytes: Int { storage.count }

    /// Becomes a copy of a region that fits its storage. Other slices of that storage don't change.
    @inlinable
    package mutating func overwrite(with region: UnsafeRawBufferPointer) {
        precondition(region.count <= storage.count, "the region fits the storage")
        storage.withUnsafeMutableBytes { $0.copyMemory(from: region) }
        (lower, upper) = (0, UInt32(truncatingIfNeeded: region.count))
    }

    /// The same bytes in storage of exactly their size.
    @inlinable
    public func compacted() -> Bytes {
        count == storage.count ? self : Bytes(Array(storage[Int(lower)..<Int(upper)]))
    }

    /// The bytes as an array (a copy unless the slice is the whole storage).
    @inlinable
    public var array: [UInt8] {
        count == storage.count ? storage : Array(storage[Int(lower)..<Int(upper)])
    }

    /// The bytes read as UTF-8, with replacement characters for invalid sequences.
    public var text: String {
        withUnsafeBytes { String(decoding: $0, as: UTF8.self) }
    }
}

extension Bytes: Hashable {
    /// Compares the contents, regardless of their storage.
    @inlinable @inline(__always)
    public static func == (left: Bytes, right: Bytes) -> Bool {
        guard left.count == right.count else { return false }
        return right.withUnsafeBytes { left.equals($0) }
    }

    /// Whether a region holds the same bytes.
    @inlinable @inline(__always)
    public func equals(_ region: UnsafeRawBufferPointer) -> Bool {
        guard count == region.count else { return false }
        return withUnsafeBytes { Self.areEqual($0, region) }
    }

    /// Without the attribute, the compiler would retain the storage around a call of a C function.
    @usableFromInline @inline(never) @_effects(releasenone)
    static func areEqual(_ left: UnsafeRawBufferPointer, _ right: UnsafeRawBufferPointer) -> Bool {
        guard let start = left.baseAddress, let other = right.baseAddress else { return true }
        return memcmp(start, other, left.count) == 0
    }

    /// Hashes the contents.
    @inlinable
    public func hash(into hasher: inout Hasher) {
        withUnsafeBytes { hasher.combine(bytes: $0) }
    }
}

extension Bytes: Comparable {
    /// Lexicographic order of the bytes.
    public static func < (left: Bytes, right: Bytes) -> Bool {
        left.withUnsafeBytes { a in
            right.withUnsafeBytes { b in a.lexicographicallyPrecedes(b) }
        }
    }
}

extension Bytes: ExpressibleByStringLiteral {
    /// The UTF-8 form of a literal.
    public init(stringLiteral value: String) {
        self.init(value)
    }
}

extension Bytes: CustomStringConvertible {
    /// The bytes as text, for traces and messages.
    public var description: String { text }
}
