import Synchronization

/// The nodes of a stack, numbered from 1; 0 stands for none. Each is on cache lines of its own.
///
/// Links are numbers and nodes are never freed. A corrupted stack therefore has detectably wrong contents instead of
/// undefined behaviour.
final class StackNodes: @unchecked Sendable {
    // @unchecked: the pointer is constant and leads to atomics.

    let count: UInt32
    private let memory: UnsafeMutableRawPointer
    private static var bytes: Int { IsolatedAtomic<Bool>.isolationBytes }

    /// Nodes that are linked nowhere and held by no thread.
    init(count: Int) {
        self.count = UInt32(count)
        memory = .allocate(byteCount: (count + 1) * Self.bytes, alignment: Self.bytes)
        memory.initializeMemory(as: UInt64.self, repeating: 0, count: (count + 1) * Self.bytes / 8)
    }

    deinit { memory.deallocate() }

    /// The node below this one.
    @inline(__always)
    func next(_ node: UInt32) -> UnsafeMutablePointer<Atomic<UInt32>> {
        (memory + Int(node) * Self.bytes).assumingMemoryBound(to: Atomic<UInt32>.self)
    }

    /// The thread that has popped the node and not pushed it again, counted from 1; 0 while it is on the stack.
    @inline(__always)
    func holder(_ node: UInt32) -> UnsafeMutablePointer<Atomic<UInt32>> {
        (memory + Int(node) * Self.bytes + 4).assumingMemoryBound(to: Atomic<UInt32>.self)
    }

    /// Pushes a node onto a stack whose top is an untagged node number.
    func push(_ node: UInt32, on top: borrowing IsolatedAtomic<UInt32>) {
        var old = top.atomic.pointee.load(ordering: .relaxed)
        while true {
            next(node).pointee.store(old, ordering: .relaxed)
            // Releasing: the thread that pops the node sees its link and its contents.
            let result = top.atomic.pointee.weakCompareExchange(
                expected: old, desired: node, successOrdering: .releasing, failureOrdering: .relaxed)
            if result.exchanged { return }
            old = result.original
        }
    }
}
