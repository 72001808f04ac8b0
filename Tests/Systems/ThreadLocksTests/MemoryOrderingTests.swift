import Glibc
import Synchronization
import Testing
import Tier

@testable import ThreadLocks

/// A test-and-set lock whose release is not ordered. On x86-64 it works, because the processor keeps stores in order
/// there.
final class UnorderedReleaseLock: ThreadLock {
    private let held = IsolatedAtomic(false)

    func makeContext(seed: UInt64, patience: Patience) -> SpinWait { SpinWait(patience: patience) }
    func awaitTurn(_ context: inout SpinWait) -> Acquisition {
        context.begin()
        while held.atomic.pointee.exchange(true, ordering: .acquiring) {
            guard context.pass(pauses: 4) else { return .abandoned }
        }
        return .immediate
    }
    func unlock(_ context: inout SpinWait) {
        // Should release: the next holder must see what this one has written.
        held.atomic.pointee.store(false, ordering: .relaxed)
    }
}

private let isSanitized = dlsym(nil, "__tsan_init") != nil

/// A processor may order more than the program asks for, so a missing ordering can't be seen by running the lock. The
/// thread sanitizer checks the orderings in the source.
@Suite(
    "The orderings of locks under ThreadSanitizer", .takingTurns,
    .enabled(if: isSanitized, "needs the thread sanitizer; see Documentation/development.md"),
    .serialized, .timeLimit(.minutes(20)))
struct MemoryOrderingTests {
    /// The exit status of a process in which the sanitizer has reported a race.
    static let raceStatus: Int32 = 66

    static let load = ThreadLockLoad.contended.with { $0.window = .acquisitions(1_000) }

    @Test("a release without an ordering is a race")
    func missingRelease() async {
        await #expect(processExitsWith: .exitCode(Self.raceStatus)) {
            _ = try ThreadLockTrial.run(UnorderedReleaseLock(), load: MemoryOrderingTests.load)
        }
    }

    @Test("no lock of the catalogue has a race")
    func catalogue() async {
        await #expect(processExitsWith: .success) {
            // The sanitizer can't see into these two: their libraries were compiled without it.
            let opaque = ["swift-mutex", "dispatch-semaphore"]
            for name in ThreadLockTrialTests.names where !opaque.contains(name) {
                for readShare in [0, 0.5] {
                    let load = MemoryOrderingTests.load.with { $0.behaviour.readShare = readShare }
                    let (result, _) = try ThreadLockTrial.run(lock: name, load: load) { _ in SampleList() }
                    precondition(result.exclusion.isUpheld && !result.isStalled, name)
                }
            }
        }
    }
}
