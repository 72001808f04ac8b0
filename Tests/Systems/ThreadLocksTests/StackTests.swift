import ProtocolKit
import Testing
import Tier

@testable import ThreadLocks

@Suite("Lock-free stacks", .takingTurns, .serialized, .timeLimit(.minutes(20)))
struct StackTests {
    /// Every eighth pop of a thread pauses just before its compare-and-set, so that the others change the stack
    /// meanwhile.
    private func run(_ text: String, window: ThreadLockLoad.Length) throws -> StackResult {
        let load = ThreadLockLoad(
            threads: 4, warmUp: .nanoseconds(1_000_000), window: window,
            behaviour: ThreadBehaviour(thinkNanoseconds: 100))
        return try StackTrial.run(try Variant(parsing: text).options, load: load) { _ in SampleList() }.result
    }

    @Test("without a guard, a value is popped twice or lost: the ABA problem")
    func corrupted() throws {
        // The trial ends with the corruption. The window is only a timeout.
        let result = try run("cas-stack[guard=none,pause-interval=8]", window: .nanoseconds(20_000_000_000))
        #expect(result.doublePop != nil || result.lostValues > 0)
        #expect(result.windowNanoseconds < 20_000_000_000)
    }

    @Test("with a tag or hazard pointers, every value is popped exactly once", arguments: ["tag", "hazard"])
    func guarded(name: String) throws {
        let result = try run("cas-stack[guard=\(name),pause-interval=8]", window: .nanoseconds(100_000_000))
        #expect(result.doublePop == nil)
        #expect(result.lostValues == 0)
        #expect(result.contendedPops > 0)
        #expect(result.operations > 100)
        #expect(result.threads.reduce(0) { $0 + $1.acquisitions } > 0)
    }
}
