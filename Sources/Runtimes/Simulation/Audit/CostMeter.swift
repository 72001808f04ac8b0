import ProtocolKit

/// Counts what single operations cost when everything takes a fixed time.
@usableFromInline
struct CostMeter {
    static let delayNanoseconds = UInt64(100_000)
    /// The duration of a sync: one hundredth of a message delay.
    static let syncNanoseconds = UInt64(1_000)
    /// The size of a message's length prefix.
    static let frameBytes = 4
    /// The pause between operations, in which all effects of an operation finish.
    static let pauseNanoseconds = UInt64(20 * 100_000 + 7)

    struct Count {
        var operation: UInt32
        /// Whether the operation belongs to the load rather than the prologue or epilogue.
        var isInLoad: Bool
        var isAnswered = false
        var kind = -1
        var outcome: String?
        var messages = 0
        var clientMessages = 0
        var syncs = 0
        var messageBytes = 0
        var clientBytes = 0
        var allocatedBytes = UInt64(0)
        var delays: Int?
        var syncDelays = 0
        var nanoseconds = UInt64(0)
    }

    var counts: [Count] = []
    /// Returns the total bytes allocated by the calling thread; nil if allocations aren't counted.
    var allocatedBytes: (@Sendable () -> UInt64)?

    mutating func begin(operation: UInt32, isInLoad: Bool) {
        counts.append(Count(operation: operation, isInLoad: isInLoad))
    }

    private mutating func change(_ cause: Cause, _ body: (inout Count) -> Void) {
        guard cause.operation != 0, let place = counts.lastIndex(where: { $0.operation == cause.operation }) else {
            return
        }
        body(&counts[place])
    }

    mutating func countMessage(_ cause: Cause) {
        change(cause) { $0.messages += 1 }
    }

    mutating func countMessageBytes(_ bytes: Int, _ cause: Cause) {
        change(cause) { $0.messageBytes += bytes + Self.frameBytes }
    }

    mutating func countClientMessage(_ bytes: Int, _ cause: Cause) {
        change(cause) {
            $0.clientMessages += 1
            $0.clientBytes += bytes
        }
    }

    /// Reads the allocation counter before a step.
    @usableFromInline
    func beforeStep() -> UInt64 { allocatedBytes?() ?? 0 }

    @usableFromInline
    mutating func countAllocatedBytes(since before: UInt64, _ cause: Cause) {
        guard let after = allocatedBytes?() else { return }
        change(cause) { $0.allocatedBytes &+= after &- before }
    }

    mutating func countSync(_ cause: Cause) {
        change(cause) { $0.syncs += 1 }
    }

    @usableFromInline
    mutating func end(kind: Int, outcome: String?, isAnswered: Bool, cause: Cause, sent: UInt64, received: UInt64) {
        guard !counts.isEmpty else { return }
        let place = counts.count - 1
        counts[place].kind = kind
        counts[place].outcome = outcome
        counts[place].isAnswered = isAnswered
        counts[place].nanoseconds = received - sent
        // A chain that was broken by a timer can't be counted.
        guard cause.operation == counts[place].operation else { return }
        counts[place].delays = Int(cause.delays)
        counts[place].syncDelays = Int(cause.syncs)
    }
}
