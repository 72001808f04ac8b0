import Synchronization

/// The lock-free stack of Treiber ("Systems Programming: Coping with Parallelism", IBM RJ 5118, 1986).
///
/// A pop reads the top node and the one below it, and then swings the top from the first to the second, if the first is
/// still the top. That check also passes if other threads have popped both and pushed the first back. Then the top
/// points to a node that another thread holds. This is the ABA problem, which each conforming type solves in its own
/// way.
protocol LockFreeStack: AnyObject, Sendable {
    /// An empty stack for `threads` threads.
    init(_ nodes: StackNodes, threads: Int)

    /// Puts a node on top.
    func push(_ node: UInt32)

    /// Pops the top node, or returns 0 if the stack is empty. `hesitate` is called before each compare-and-set.
    func pop(by thread: Int, hesitate: () -> Void) -> UInt32

    /// Whether a thread may still access a node that was popped, so that it must not be pushed yet.
    func isInUse(_ node: UInt32) -> Bool
}

extension LockFreeStack {
    /// False: a popped node can be pushed at once.
    func isInUse(_ node: UInt32) -> Bool { false }
}

/// A stack that compares the number of the top node only, and so has the ABA problem.
final class PlainStack: LockFreeStack {
    private let nodes: StackNodes
    private let top = IsolatedAtomic<UInt32>(0)

    init(_ nodes: StackNodes, threads: Int) { self.nodes = nodes }

    func push(_ node: UInt32) { nodes.push(node, on: top) }

    func pop(by thread: Int, hesitate: () -> Void) -> UInt32 {
        // Acquiring, here and below: pairs with the push of the node whose link is read next.
        var old = top.atomic.pointee.load(ordering: .acquiring)
        while old != 0 {
            let next = nodes.next(old).pointee.load(ordering: .relaxed)
            hesitate()
            let result = top.atomic.pointee.compareExchange(expected: old, desired: next, ordering: .acquiring)
            if result.exchanged { return old }
            old = result.original
        }
        return 0
    }
}

/// A stack whose top has a tag that counts its changes, exchanged together with it in one double-word compare-and-set
/// (IBM System/370 Principles of Operation, 1983, appendix A).
final class TaggedStack: LockFreeStack {
    private let nodes: StackNodes
    private let top = IsolatedAtomic(WordPair(first: 0, second: 0))

    init(_ nodes: StackNodes, threads: Int) { self.nodes = nodes }

    func push(_ node: UInt32) {
        var old = top.atomic.pointee.load(ordering: .relaxed)
        while true {
            nodes.next(node).pointee.store(UInt32(truncatingIfNeeded: old.first), ordering: .relaxed)
            // Releasing: the thread that pops the node sees its link and its contents.
            let result = top.atomic.pointee.weakCompareExchange(
                expected: old, desired: WordPair(first: UInt(node), second: old.second &+ 1),
                successOrdering: .releasing, failureOrdering: .relaxed)
            if result.exchanged { return }
            old = result.original
        }
    }

    func pop(by thread: Int, hesitate: () -> Void) -> UInt32 {
        // Acquiring, here and below: pairs with the push of the node whose link is read next.
        var old = top.atomic.pointee.load(ordering: .acquiring)
        while old.first != 0 {
            let node = UInt32(truncatingIfNeeded: old.first)
            let next = nodes.next(node).pointee.load(ordering: .relaxed)
            hesitate()
            let result = top.atomic.pointee.compareExchange(
                expected: old, desired: WordPair(first: UInt(next), second: old.second &+ 1), ordering: .acquiring)
            if result.exchanged { return node }
            old = result.original
        }
        return 0
    }
}

/// A stack with hazard pointers (Michael, "Hazard Pointers: Safe Memory Reclamation for Lock-Free Objects", IEEE TPDS
/// 15(6), 2004): a thread announces the node that it is accessing, and no thread pushes that node again until the
/// announcement is cleared.
final class HazardStack: LockFreeStack {
    private let nodes: StackNodes
    private let top = IsolatedAtomic<UInt32>(0)
    private let hazards: [Hazard]

    /// One thread's hazard pointer.
    private final class Hazard: Sendable {
        let node = IsolatedAtomic<UInt32>(0)
    }

    init(_ nodes: StackNodes, threads: Int) {
        self.nodes = nodes
        hazards = (0..<threads).map { _ in Hazard() }
    }

    func push(_ node: UInt32) { nodes.push(node, on: top) }

    func pop(by thread: Int, hesitate: () -> Void) -> UInt32 {
        let hazard = hazards[thread].node.atomic
        defer { hazard.pointee.store(0, ordering: .releasing) }
        while true {
            let old = top.atomic.pointee.load(ordering: .relaxed)
            guard old != 0 else { return 0 }
            // Both operations are sequentially consistent, as in `isInUse`: either the thread that popped the node sees
            // our announcement, or we see that the node is no longer on top.
            hazard.pointee.store(old, ordering: .sequentiallyConsistent)
            guard top.atomic.pointee.load(ordering: .sequentiallyConsistent) == old else { continue }
            let next = nodes.next(old).pointee.load(ordering: .relaxed)
            hesitate()
            let isPopped = top.atomic.pointee.compareExchange(
                expected: old, desired: next, successOrdering: .sequentiallyConsistent, failureOrdering: .relaxed
            ).exchanged
            if isPopped { return old }
        }
    }

    func isInUse(_ node: UInt32) -> Bool {
        hazards.contains { $0.node.atomic.pointee.load(ordering: .sequentiallyConsistent) == node }
    }
}
