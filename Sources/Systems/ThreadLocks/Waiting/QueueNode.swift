import Synchronization

/// A reference to a thread's node in a lock's queue. The node has its own cache lines, since the thread spins on it.
public struct QueueNode: Equatable, @unchecked Sendable {
    // @unchecked: the address is constant, and each lock defines which thread may access the node.

    let address: UnsafeMutableRawPointer

    /// A node that is linked nowhere and whose gate is closed.
    static func allocate() -> QueueNode {
        let bytes = IsolatedAtomic<Bool>.isolationBytes
        let address = UnsafeMutableRawPointer.allocate(byteCount: bytes, alignment: bytes)
        address.initializeMemory(as: UInt64.self, repeating: 0, count: bytes / 8)
        return QueueNode(address)!
    }

    /// The node at an address that a lock has kept; nil if the address is nil.
    @inline(__always)
    init?(_ address: UnsafeMutableRawPointer?) {
        guard let address else { return nil }
        self.address = address
    }

    func deallocate() {
        address.deallocate()
    }

    /// Where the node's thread waits.
    @inline(__always)
    var gate: Gate { Gate(at: address) }

    /// The next node of the queue, written by that node's thread.
    @inline(__always)
    var next: UnsafeMutablePointer<Atomic<UnsafeMutableRawPointer?>> {
        (address + 8).assumingMemoryBound(to: Atomic<UnsafeMutableRawPointer?>.self)
    }

    /// Room for two links that only the holder of the lock uses.
    @inline(__always)
    var holdersLinks: UnsafeMutablePointer<QueueNode?> {
        (address + 16).assumingMemoryBound(to: QueueNode?.self)
    }
}

/// The queue of ``MCSLock``: nodes that are linked from the holder's to the newest, which the tail points to.
struct NodeQueue: ~Copyable, Sendable {
    private let tail = IsolatedAtomic<UnsafeMutableRawPointer?>(nil)

    /// Whether the lock is free. Relaxed: only a hint.
    @inline(__always)
    var isEmpty: Bool { tail.atomic.pointee.load(ordering: .relaxed) == nil }

    /// Appends a thread's node. Returns whether there is one before it.
    @inline(__always)
    func append(_ node: QueueNode) -> Bool {
        // Relaxed: no other thread can reach the node before the exchange, which releases both stores.
        node.next.pointee.store(nil, ordering: .relaxed)
        node.gate.close()
        // Releasing: the thread that takes this tail sees the node initialised. Acquiring: we see our predecessor's
        // node initialised before we link to it; and, if there is none, the critical section of the last holder, whose
        // releasing compare-exchange wrote the nil.
        let last = QueueNode(tail.atomic.pointee.exchange(node.address, ordering: .acquiringAndReleasing))
        // Releasing: the predecessor, following the link, sees the gate closed before it opens it.
        last?.next.pointee.store(node.address, ordering: .releasing)
        return last != nil
    }

    /// Enqueues `node` only if the queue is empty.
    @inline(__always)
    func appendIfEmpty(_ node: QueueNode) -> Bool {
        node.next.pointee.store(nil, ordering: .relaxed)
        // As in `append`.
        return tail.atomic.pointee.compareExchange(
            expected: nil, desired: node.address, successOrdering: .acquiringAndReleasing, failureOrdering: .relaxed
        ).exchanged
    }

    /// If `node` is the tail, replaces it with `successor`, or empties the queue if that is nil.
    @inline(__always)
    func replace(last node: QueueNode, with successor: QueueNode? = nil) -> Bool {
        // Releasing: the thread that finds this tail by its acquiring exchange sees our section.
        tail.atomic.pointee.compareExchange(
            expected: node.address, desired: successor?.address, successOrdering: .releasing, failureOrdering: .relaxed
        ).exchanged
    }
}
