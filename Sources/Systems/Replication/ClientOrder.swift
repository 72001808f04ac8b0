import ProtocolKit

/// Preserves each connection's request order when writes are applied asynchronously and reads bypass the log.
///
/// Writes are applied in numerical order, such as log indices. A read must see the preceding write of its
/// connection, so it waits here and is answered right after that write, before any later one. A connection without
/// pending writes costs one array lookup.
///
/// If there are more connections than ``places``, some of them share a place. A read may then wait for a write of
/// another connection: it is answered later than necessary, and still in order.
@usableFromInline
package struct ClientOrder<Read: Sendable>: Sendable {
    @usableFromInline
    package struct Waiting: Sendable {
        /// The write that the read waits for.
        @usableFromInline package let write: UInt64
        @usableFromInline package let read: Read

        @inlinable
        package init(write: UInt64, read: Read) {
            self.write = write
            self.read = read
        }
    }

    /// The state of one connection.
    @usableFromInline
    package struct Lane: Sendable {
        @usableFromInline package var lastWrite = UInt64(0)
        /// In the order of the writes that they wait for.
        @usableFromInline package var reads = Fifo<Waiting>()

        @inlinable
        package init() {}
    }

    @usableFromInline package var lanes: ContiguousArray<Lane> = []
    /// How many reads wait.
    @usableFromInline package var count = 0

    @inlinable
    package init() {}

    /// The number of connection slots, which exceeds a node's default connection limit.
    @inlinable
    package static var places: UInt64 { 1 << 14 }

    @inlinable
    package static func place(of connection: ConnectionID) -> Int {
        Int(truncatingIfNeeded: connection.rawValue & (places &- 1))
    }

    /// Records a connection's write, whose number is higher than any before.
    @inlinable
    package mutating func note(write number: UInt64, of connection: ConnectionID) {
        let place = Self.place(of: connection)
        if place >= lanes.count { addLanes(through: place) }
        lanes[place].lastWrite = number
    }

    @usableFromInline
    package mutating func addLanes(through place: Int) {
        while lanes.count <= place { lanes.append(Lane()) }
    }

    /// The number of a connection's last write; 0 for none.
    @inlinable
    package func lastWrite(of connection: ConnectionID) -> UInt64 {
        let place = Self.place(of: connection)
        return place < lanes.count ? lanes[place].lastWrite : 0
    }

    /// Queues a read until a previously noted write of its connection is applied.
    @inlinable
    package mutating func wait(_ read: consuming Read, for write: UInt64, of connection: ConnectionID) {
        let place = Self.place(of: connection)
        lanes[place].reads.append(Waiting(write: write, read: read))
        count &+= 1
        // A read belongs at the end, unless it was confirmed after a later one of its connection.
        guard write < lanes[place].lastWrite else { return }
        var offset = lanes[place].reads.count &- 1
        while offset > 0, lanes[place].reads[offset &- 1].write > write {
            lanes[place].reads.swapAt(offset, offset &- 1)
            offset &-= 1
        }
    }

    /// Removes the next read that waits for a write.
    ///
    /// Call this repeatedly after applying the write, until it returns nil.
    @inlinable
    package mutating func takeRead(behind write: UInt64, of connection: ConnectionID) -> Read? {
        guard count > 0 else { return nil }
        let place = Self.place(of: connection)
        guard place < lanes.count, !lanes[place].reads.isEmpty else { return nil }
        // Read in place, since a copy of the whole element goes through its value witnesses.
        let head = lanes[place].reads.head
        guard lanes[place].reads.storage[head].write <= write else { return nil }
        let read = lanes[place].reads.storage[head].read
        lanes[place].reads.removeFirst()
        count &-= 1
        // Release the memory left over from a long pipeline.
        if lanes[place].reads.isEmpty, lanes[place].reads.storage.capacity > 64 { lanes[place].reads = Fifo() }
        return read
    }

    /// Removes and returns all waiting reads.
    package mutating func removeAll() -> [Read] {
        guard count > 0 else { return [] }
        var reads: [Read] = []
        for place in lanes.indices where !lanes[place].reads.isEmpty {
            for offset in 0..<lanes[place].reads.count { reads.append(lanes[place].reads[offset].read) }
            lanes[place].reads = Fifo()
        }
        count = 0
        return reads
    }
}
