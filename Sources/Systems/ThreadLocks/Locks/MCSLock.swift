import Synchronization

/// The list-based queueing lock of Mellor-Crummey & Scott (ACM TOCS 9(1), 1991, section 2.4, algorithm 5, with
/// compare-and-swap).
///
/// Each thread waits at the gate in its own queue node, so a release touches one other cache. First come, first served
/// in the order of the exchanges on the tail.
public final class MCSLock: TryLock {
    /// One thread's queue node.
    public struct Context {
        fileprivate var wait: SpinWait
        fileprivate let node: QueueNode
        fileprivate var hasPredecessor = false
    }

    /// True: threads are served in queue order.
    public static var isFirstComeFirstServed: Bool { true }

    private let options: OwnWordOptions
    private let queue = NodeQueue()

    /// Creates a free lock.
    public init(_ options: OwnWordOptions = OwnWordOptions()) { self.options = options }

    /// Allocates a queue node.
    public func makeContext(seed: UInt64, patience: Patience) -> Context {
        Context(wait: SpinWait(options.waiting, patience: patience), node: .allocate())
    }

    /// Frees the queue node.
    public func destroyContext(_ context: Context) { context.node.deallocate() }

    /// Appends the thread's node to the queue.
    @inline(__always)
    public func enterDoorway(_ context: inout Context) {
        context.hasPredecessor = queue.append(context.node)
    }

    /// Waits at the thread's own gate until its predecessor opens it.
    @inline(__always)
    public func awaitTurn(_ context: inout Context) -> Acquisition {
        guard context.hasPredecessor else { return .immediate }
        return context.node.gate.pass(&context.wait) == nil ? .abandoned : .waited
    }

    /// Takes the lock if the queue is empty.
    @inline(__always)
    public func tryLock(_ context: inout Context) -> Bool {
        queue.appendIfEmpty(context.node)
    }

    /// Hands the lock to the successor, or frees it if there is none.
    @inline(__always)
    public func unlock(_ context: inout Context) {
        let node = context.node
        // Acquiring: the successor's initialisation of its node comes before our store to it.
        var successor = QueueNode(node.next.pointee.load(ordering: .acquiring))
        if successor == nil {
            if queue.replace(last: node) { return }
            successor = node.awaitSuccessor(&context.wait)
        }
        successor?.gate.open(wakes: options.waiting.parks)
    }
}

extension QueueNode {
    /// Waits for a successor that has swapped the tail and is about to link itself. Returns nil if the wait was
    /// abandoned.
    @inline(never)
    func awaitSuccessor(_ wait: inout SpinWait) -> QueueNode? {
        wait.begin()
        while true {
            if let successor = QueueNode(next.pointee.load(ordering: .acquiring)) { return successor }
            guard wait.pass(pauses: 1) else { return nil }
        }
    }
}
