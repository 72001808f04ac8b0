/// How much has been allocated since some moment.
public struct AllocationCounts: Sendable, Codable, Equatable {
    /// The number of allocations.
    public let allocations: UInt64
    /// The bytes allocated.
    public let bytes: UInt64

    /// A reading.
    public init(allocations: UInt64, bytes: UInt64) {
        self.allocations = allocations
        self.bytes = bytes
    }

    /// The increase since an earlier reading, clamped at zero.
    public func since(_ earlier: AllocationCounts) -> AllocationCounts {
        AllocationCounts(
            allocations: allocations >= earlier.allocations ? allocations - earlier.allocations : 0,
            bytes: bytes >= earlier.bytes ? bytes - earlier.bytes : 0)
    }
}

/// Returns the total bytes allocated by the calling thread.
public typealias AllocatedBytes = @Sendable () -> UInt64

/// Reads the allocator's counters, if it has any. The executable links the allocator and passes this in, so that
/// libraries don't depend on it.
public struct AllocationCounter: Sendable {
    private let reading: @Sendable () -> AllocationCounts?

    /// A counter that reads through `reading`, which returns nil if no counts are available.
    public init(_ reading: @escaping @Sendable () -> AllocationCounts?) {
        self.reading = reading
    }

    /// There is no counting allocator.
    public static let unavailable = AllocationCounter { nil }

    /// The counts now, or nil.
    public func read() -> AllocationCounts? { reading() }
}
