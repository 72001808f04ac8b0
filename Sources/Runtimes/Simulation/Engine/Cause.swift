/// The operation that caused an input, and the message delays and syncs on the causal path.
@usableFromInline
struct Cause: BitwiseCopyable {
    /// The operation's number; 0 for none (timers, starts, links).
    var operation: UInt32
    /// Network hops on the causal chain.
    var delays: UInt16
    /// Syncs on the causal chain.
    var syncs: UInt16

    @usableFromInline
    init(operation: UInt32 = 0, delays: UInt16 = 0, syncs: UInt16 = 0) {
        self.operation = operation
        self.delays = delays
        self.syncs = syncs
    }

    var hop: Cause { Cause(operation: operation, delays: operation == 0 ? 0 : delays &+ 1, syncs: syncs) }

    var sync: Cause { Cause(operation: operation, delays: delays, syncs: operation == 0 ? 0 : syncs &+ 1) }

    /// The cause of an event that waits for both: the longer chain of one operation. A cause without an operation adds
    /// nothing.
    func joined(_ other: Cause) -> Cause {
        if other.operation == 0 { return self }
        if operation != other.operation { return other }
        return Cause(operation: operation, delays: max(delays, other.delays), syncs: max(syncs, other.syncs))
    }
}
