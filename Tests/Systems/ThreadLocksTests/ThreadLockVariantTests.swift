import ProtocolKit
import Testing
import Tier

@testable import ThreadLocks

@Suite("Locks by name", .takingTurns)
struct ThreadLockVariantTests {
    @Test("a lock uses the given options, and defaults for the rest")
    func options() throws {
        let descriptor = try ThreadLockCatalogue.entry(named: "ttas").descriptor
        let chosen = try Variant(parsing: "ttas[spin-limit=9,min-back-off=100,wait=spin,ask=timed,limit-us=7]").options
        let options = try TryingOptions<TestAndTestAndSetLock.Options>(chosen, for: descriptor)
        let waiting = Waiting(spinLimit: 9, longWait: .spin)
        #expect(options.base == .init(minimumBackOff: 100, maximumBackOff: 100, waiting: waiting))
        #expect(options.asking == .timed && options.limitNanoseconds == 7_000)
        #expect(TestAndTestAndSetLock.Options(minimumBackOff: 4) == .init())
    }

    @Test(
        "errors name the invalid part of a variant",
        arguments: [
            ("peterson", .unknownLock(name: "peterson", known: ThreadLockCatalogue.entries.map(\.descriptor.name))),
            ("mcs[", .options(.malformed("mcs["))),
            (
                "phase-fair[ask=try]",
                .options(.unknownOption("ask", system: "phase-fair", valid: ["spin-limit", "wait"]))
            ),
            ("mcs[spin-limit=1,spin-limit=2]", .options(.repeated("spin-limit"))),
            (
                "mcs[spin-limit=-1]",
                .options(.invalidValue(option: "spin-limit", value: "-1", valid: "0...1000000"))
            ),
            // Waiters of a ticket lock all watch the same word, so none can sleep until its own turn.
            ("ticket[wait=park]", .options(.invalidValue(option: "wait", value: "park", valid: "spin, yield"))),
        ] as [(String, ThreadLockError)])
    func errors(text: String, expected: ThreadLockError) {
        #expect(throws: expected) {
            try ThreadLockTrial.run(lock: text, load: .contended) { _ in SampleList() }
        }
        #expect(!expected.description.isEmpty)
    }

    @Test("no description contradicts itself")
    func flaws() {
        for descriptor in ThreadLockCatalogue.entries.map(\.descriptor) + [StackTrial.descriptor] {
            #expect(descriptor.flaws.isEmpty, "\(descriptor.name)")
        }
    }
}
