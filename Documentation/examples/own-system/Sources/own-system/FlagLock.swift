import Harness
import ProtocolKit
import Synchronization
import ThreadLocks

/// A lock that is a single flag: test-and-set (Rudolph & Segall 1984).
final class FlagLock: ThreadLock {
    /// The per-thread state of an acquisition.
    struct Context {
        var wait: SpinWait
    }

    /// The lock as `coordbench` lists it.
    static var entry: CatalogueEntry {
        CatalogueEntry(
            threadLock: ThreadLockEntry(
                name: "flag", summary: "one flag that all threads try to set", source: "Rudolph & Segall 1984"
            ) { (_: NoOptions) in FlagLock() })
    }

    static var isFirstComeFirstServed: Bool { false }

    private let isHeld = Atomic<Bool>(false)

    func makeContext(seed: UInt64, patience: Patience) -> Context {
        Context(wait: SpinWait(patience: patience))
    }

    func destroyContext(_ context: Context) {}

    /// There is no queue in which a thread could get a place.
    func enterDoorway(_ context: inout Context) {}

    func awaitTurn(_ context: inout Context) -> Acquisition {
        if !isHeld.exchange(true, ordering: .acquiring) { return .immediate }
        context.wait.begin()
        while isHeld.exchange(true, ordering: .acquiring) {
            guard context.wait.pass(pauses: 8) else { return .abandoned }
        }
        return .waited
    }

    func unlock(_ context: inout Context) {
        isHeld.store(false, ordering: .releasing)
    }
}
