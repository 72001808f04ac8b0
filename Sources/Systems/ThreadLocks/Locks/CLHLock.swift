import Synchronization

/// The queueing lock of Craig (TR 93-02-02, University of Washington, 1993) and of Magnusson, Landin and Hagersten
/// (IPPS 1994).
///
/// The queue has no links: each thread waits at the gate of its predecessor's node, and takes that node over when it
/// leaves. A release is one store, with no case for an empty queue. First come, first served.
public final class CLHLock: ThreadLock {
    /// The node that the thread queues with, and the one that it waits at.
    public struct Context {
        fileprivate var wait: SpinWait
        fileprivate var node: QueueNode
        fileprivate var predecessor: QueueNode
    }

    /// True: threads are served in queue order.
    public static var isFirstComeFirstServed: Bool { true }

    private let options: OwnWordOptions
    private let tail: IsolatedAtomic<UnsafeMutableRawPointer>
    // Nodes pass from thread to thread, so the lock owns all of them.
    private let nodes: Mutex<[QueueNode]>

    /// Creates a free lock: the queue is one node whose gate is open.
    public init(_ options: OwnWordOptions = OwnWordOptions()) {
        self.options = options
        let first = QueueNode.allocate()
        first.gate.open(wakes: false)
        tail = IsolatedAtomic(first.address)
        nodes = Mutex([first])
    }

    deinit { nodes.withLock { for node in $0 { node.deallocate() } } }

    /// Allocates a queue node for a thread. The lock owns the node.
    public func makeContext(seed: UInt64, patience: Patience) -> Context {
        let node = QueueNode.allocate()
        nodes.withLock { $0.append(node) }
        return Context(wait: SpinWait(options.waiting, patience: patience), node: node, predecessor: node)
    }

    /// Appends the thread's node to the queue.
    @inline(__always)
    public func enterDoorway(_ context: inout Context) {
        context.node.gate.close()
        // Releasing: the thread that takes this tail sees the gate closed. Acquiring: we see our predecessor's gate
        // closed.
        let last = tail.atomic.pointee.exchange(context.node.address, ordering: .acquiringAndReleasing)
        context.predecessor = QueueNode(last) ?? context.predecessor
    }

    /// Waits at the predecessor's gate.
    @inline(__always)
    public func awaitTurn(_ context: inout Context) -> Acquisition {
        let gate = context.predecessor.gate
        if gate.isOpen { return .immediate }
        return gate.pass(&context.wait) == nil ? .abandoned : .waited
    }

    /// Opens this thread's gate, and takes over the predecessor's node.
    @inline(__always)
    public func unlock(_ context: inout Context) {
        let gate = context.node.gate
        // No other thread accesses the predecessor's node: this one was the only one that waited there.
        context.node = context.predecessor
        gate.open(wakes: options.waiting.parks)
    }
}
