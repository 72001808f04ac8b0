import ProtocolKit

/// Bounds of a node's memory for all its clients together.
package struct ClientMemoryBounds: Sendable {
    /// The limit on bytes of incomplete requests and encoded responses. Above it, connections that hold more than a few
    /// kilobytes aren't read. One at a time may continue a long request, up to 1.5 times the limit.
    package var bufferBytes = 256 << 20
    /// The maximum number of bytes of stored values that answers refer to. Values that haven't been overwritten count
    /// too, although they cost nothing, so this bound is the larger one.
    package var valueBytes = 1 << 30
    /// How long a client may stall while a limit is exceeded before it is disconnected.
    package var patienceNanoseconds: UInt64 = .seconds(10)
}

/// The memory of a client's connection at its node.
struct ClientCharge: Equatable {
    var buffers = 0
    /// Bytes of stored values that answers refer to.
    var values = 0

    var total: Int { buffers + values }
}

/// The memory used by all clients of a node, and the resulting per-client limits.
struct ClientMemory {
    var bounds = ClientMemoryBounds()
    private(set) var charged = ClientCharge()
    let readBound = ReadBound()
    /// The limit on a connection's unsent response bytes, above which it isn't read.
    private(set) var owedBound = ClientBounds.owedBytes
    /// The maximum number of encoded bytes of a connection before further answers wait.
    private(set) var encodedBound = ClientBounds.encodedBytes
    var nextLook = UInt64.max
    /// The one connection that may go on with a long request while memory is short.
    var admitted: ClientConnection?
    /// The index at which the search for the next connection to admit starts.
    var nextAdmission = 0
    /// Connections on which reading has resumed, and which may have buffered requests.
    var resumed: ContiguousArray<ClientConnection> = []

    var isScarce: Bool { charged.buffers > bounds.bufferBytes }
    /// Whether admitted long requests have used up their allowance.
    var isFull: Bool { charged.buffers > bounds.bufferBytes / 2 * 3 }
    var isHalfTaken: Bool { charged.buffers > bounds.bufferBytes / 2 || charged.values > bounds.valueBytes / 2 }
    var isExceeded: Bool { isScarce || charged.values > bounds.valueBytes }
    /// Whether buffer use is so high that empty buffers are freed immediately.
    var isCrowded: Bool { charged.buffers > bounds.bufferBytes / 4 }

    /// Updates a connection's share of the memory.
    mutating func replace(_ old: ClientCharge, by new: ClientCharge) {
        charged.buffers += new.buffers - old.buffers
        charged.values += new.values - old.values
        owedBound = isExceeded ? ClientBounds.scarceBytes : ClientBounds.owedBytes
        encodedBound = isScarce ? ClientBounds.scarceBytes : ClientBounds.encodedBytes
        readBound.bytes = isScarce ? ClientBounds.scarceBytes : ReadBound.usualBytes
    }
}

/// A connection's progress, sampled several times a second while memory is scarce.
struct ClientProgress {
    static var intervalNanoseconds: UInt64 { .milliseconds(250) }
    /// The bytes that a connection must transfer between two samples to count as making progress.
    private static var minimumBytes: UInt64 { 16 << 10 }

    private var moved: UInt64 = 0
    private var lookedAt: UInt64 = 0
    private var stillSince: UInt64 = 0

    /// How long the connection has been stalled.
    ///
    /// - Parameter isAwaited: whether the node is waiting for the client.
    mutating func stillNanoseconds(moved now: UInt64, isAwaited: Bool, at time: UInt64) -> UInt64 {
        let isFirstLook = time &- lookedAt > 4 * Self.intervalNanoseconds
        if isFirstLook || !isAwaited || now &- moved >= Self.minimumBytes { stillSince = time }
        moved = now
        lookedAt = time
        return time &- stillSince
    }
}
