import Glibc
import Synchronization
import Variants
import Workload

/// The result of a trial of a lock-free stack.
public struct StackResult: Sendable {
    /// A value that two threads popped, though it was pushed once.
    public struct DoublePop: Sendable, Equatable {
        /// The number of its node.
        public var value: UInt32
        /// The thread that popped the value first.
        public var holder: Int
        /// The thread that popped the value again.
        public var thread: Int
    }

    /// The measured window, in nanoseconds. It ends when the stack is found corrupted.
    public var windowNanoseconds: UInt64
    /// The counts of each thread.
    public var threads: [ThreadLockThreadResult]
    /// Pops and pushes over the whole trial.
    public var operations: UInt64
    /// Pops that had to retry, over the whole trial. If there are none, nothing was tested.
    public var contendedPops: UInt64
    /// The first value that was popped twice, if any was.
    public var doublePop: DoublePop?
    /// Values that were pushed and could not be popped in the end.
    public var lostValues: Int
}

/// Runs a lock-free stack under threads that pop values and push them back, and checks that every value that was pushed
/// is popped exactly once.
public enum StackTrial {
    /// How the stack avoids the ABA problem.
    enum Guard: String, CaseIterable { case none, tag, hazard }

    struct Options: SystemOptions {
        let guarding: Guard
        let pauseInterval: Int

        init(_ options: inout OptionReader) {
            guarding = options.choice(
                "guard", default: Guard.tag,
                "protection against the ABA problem: none (values get lost), a version tag, or hazard pointers")
            pauseInterval = options.integer(
                "pause-interval", 0...1_000_000_000, default: 64,
                "a thread pauses for 50 µs just before the compare-and-set of every nth pop; 0 for never")
        }
    }

    /// Name, source, options.
    public static let descriptor = SystemDescriptor(
        name: "cas-stack", family: .locks,
        summary: "lock-free stack on compare-and-set, with or without a guard against the ABA problem",
        source: "Treiber 1986; Michael 2004", options: Options.self, defaultNodes: 1, nodeRange: 1...1
    ).noting(.casStack)

    /// Runs the stack, using the load's threads, warm-up, window, think time and seed.
    ///
    /// - Throws: `ThreadLockError` if an option or the load isn't valid, or the system refuses a thread.
    public static func run<Sink: LatencySink>(
        _ chosen: VariantOptions, load: ThreadLockLoad, makeSink: (Int) -> Sink
    ) throws(ThreadLockError) -> (result: StackResult, sinks: [Sink]) {
        let options: Options
        do throws(OptionError) { options = try Options(chosen, for: descriptor) } catch { throw .options(error) }
        var load = load
        load.auditedAcquisitions = 0
        try load.validate()
        let boxes = (0..<load.threads).map { SinkBox(makeSink($0)) }
        let drains: [LatencyDrain] = boxes.map { box in { box.sink.record(contentsOf: $0, of: $1) } }
        let interval = options.pauseInterval
        let result =
            switch options.guarding {
            case .none: try execute(PlainStack.self, load, pauseInterval: interval, drains)
            case .tag: try execute(TaggedStack.self, load, pauseInterval: interval, drains)
            case .hazard: try execute(HazardStack.self, load, pauseInterval: interval, drains)
            }
        return (result, boxes.map(\.sink))
    }

    private static func execute<Stack: LockFreeStack>(
        _ type: Stack.Type, _ load: ThreadLockLoad, pauseInterval: Int, _ drains: [LatencyDrain]
    ) throws(ThreadLockError) -> StackResult {
        let roundsPerNanosecond = SpinWork.calibrate()
        let control = TrialControl(load: load)
        let nodes = StackNodes(count: 4 * load.threads)
        let stack = Stack(nodes, threads: load.threads)
        for node in 1...nodes.count { stack.push(node) }
        let workers = drains.enumerated().map { index, drain in
            StackWorker(
                stack, nodes, index: index, control: control, pauseInterval: pauseInterval,
                thinkRounds: Double(load.behaviour.thinkNanoseconds) * roundsPerNanosecond, drain: drain)
        }
        let threads = try TrialThread.start(workers.map { worker in { worker.run() } }, control)
        control.start()
        _ = control.conduct()
        for thread in threads { thread.join() }
        return StackResult(
            windowNanoseconds: control.windowNanoseconds, threads: workers.map(\.window),
            operations: workers.reduce(0) { $0 + $1.operations },
            contendedPops: workers.reduce(0) { $0 + $1.contendedPops },
            doublePop: workers.lazy.compactMap(\.doublePop).first, lostValues: lostValues(of: stack, nodes))
    }

    /// Empties the stack and counts the values that neither it nor a thread had. A corrupted stack may contain a cycle,
    /// so the number of pops is bounded.
    private static func lostValues<Stack: LockFreeStack>(of stack: Stack, _ nodes: StackNodes) -> Int {
        var isFound = [Bool](repeating: false, count: Int(nodes.count) + 1)
        for _ in 0..<nodes.count {
            let node = stack.pop(by: 0) {}
            if node == 0 { break }
            isFound[Int(node)] = true
        }
        return (1...nodes.count).count { node in
            !isFound[Int(node)] && nodes.holder(node).pointee.load(ordering: .relaxed) == 0
        }
    }
}

/// One thread's loop: pop up to three values, think, push them back in the order in which they came.
private final class StackWorker<Stack: LockFreeStack>: @unchecked Sendable {
    // @unchecked: used by one thread at a time; handed over by starting and joining it.

    private let stack: Stack
    private let nodes: StackNodes
    private let index: Int
    private let control: TrialControl
    private let pauseInterval: UInt64
    private let thinkRounds: Double
    private let drain: LatencyDrain

    private(set) var window = ThreadLockThreadResult()
    private(set) var operations: UInt64 = 0
    private(set) var contendedPops: UInt64 = 0
    private(set) var doublePop: StackResult.DoublePop?
    private var pops: UInt64 = 0

    init(
        _ stack: Stack, _ nodes: StackNodes, index: Int, control: TrialControl, pauseInterval: Int, thinkRounds: Double,
        drain: @escaping LatencyDrain
    ) {
        self.stack = stack
        self.nodes = nodes
        self.index = index
        self.control = control
        self.pauseInterval = UInt64(pauseInterval)
        self.thinkRounds = thinkRounds
        self.drain = drain
    }

    func run() {
        var samples = LatencyBatch(.acquire, drain: drain)
        var think = ThinkTime(rounds: thinkRounds, seed: control.load.seed &+ UInt64(index))
        var generator = SplitMix64(seed: control.load.seed ^ 0x706F_7000 &+ UInt64(index))
        var hand: [UInt32] = []
        hand.reserveCapacity(4)
        control.awaitStart()
        var phase = TrialPhase.warmUp
        var usage = ThreadUsage.now()
        while phase != .finished {
            let current = control.phase
            if current != phase {
                if current == .window { usage = .now() } else if phase == .window { window.note(since: usage) }
                phase = current
            }
            let isMeasured = phase == .window
            let wanted = 1 + Int(generator.below(3))
            while hand.count < wanted {
                guard let node = timed(isMeasured, &samples, pop) else { break }
                hand.append(node)
            }
            think.pass()
            // Keep a node that another thread is still accessing until the next round.
            hand.removeAll { node in
                if stack.isInUse(node) { return false }
                timed(isMeasured, &samples) { push(node) }
                return true
            }
            control.noteProgress()
            if !hand.isEmpty { sched_yield() }
        }
        samples.finish()
        control.leave()
    }

    @inline(__always)
    private func timed<Result>(_ isMeasured: Bool, _ samples: inout LatencyBatch, _ operation: () -> Result) -> Result {
        let began = monotonicNanoseconds()
        let result = operation()
        operations &+= 1
        guard isMeasured else { return result }
        let took = monotonicNanoseconds() &- began
        window.acquisitions &+= 1
        window.waitNanoseconds &+= took
        window.longestWaitNanoseconds = max(window.longestWaitNanoseconds, took)
        samples.append(took)
        return result
    }

    private func pop() -> UInt32? {
        pops &+= 1
        var tries: UInt64 = 0
        let node = stack.pop(by: index) {
            tries &+= 1
            if pauseInterval > 0, tries == 1, pops % pauseInterval == 0 { usleep(50) }
        }
        if tries > 1 { contendedPops &+= 1 }
        guard node != 0 else { return nil }
        // Relaxed: the mark only detects double pops, and needs no ordering.
        let holder = nodes.holder(node).pointee.exchange(UInt32(index + 1), ordering: .relaxed)
        if holder != 0 {
            // From here on the stack's contents mean nothing.
            doublePop = doublePop ?? StackResult.DoublePop(value: node, holder: Int(holder) - 1, thread: index)
            control.end()
        }
        return node
    }

    private func push(_ node: UInt32) {
        nodes.holder(node).pointee.store(0, ordering: .relaxed)
        stack.push(node)
    }
}
