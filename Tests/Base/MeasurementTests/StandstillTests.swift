import Glibc
import Synchronization
import Testing

@testable import Measurement

@Suite("Detecting a suspended process")
struct StandstillTests {
    private static let second: UInt64 = 1_000_000_000

    @Test("time spent neither sleeping nor waiting for a processor counts as suspended")
    func stopped() {
        let beat: UInt64 = 20_000_000
        #expect(StandstillWatch.standstill(elapsed: beat, waitedForProcessor: 0) == 0)
        #expect(StandstillWatch.standstill(elapsed: Self.second + beat, waitedForProcessor: 0) == Self.second)
        // On a busy machine it was ready to run all the time.
        #expect(StandstillWatch.standstill(elapsed: Self.second + beat, waitedForProcessor: Self.second) == 0)
        #expect(StandstillWatch.standstill(elapsed: beat + 50_000_000, waitedForProcessor: 0) == 0, "timers are late")
        #expect(StandstillWatch.standstill(elapsed: beat, waitedForProcessor: .max) == 0)
    }

    @Test("a wait for a processor during a reading is in both of its counters or in neither", arguments: 1...3)
    func preempted(afterRead: Int) {
        var reads = 0
        func counter() -> UInt64 {
            reads += 1
            return reads > afterRead ? Self.second : 0
        }
        let reading = StandstillWatch.reading(clock: counter, waited: counter)
        #expect(reading.time == reading.waited)
    }

    @Test(
        "a watch has a reading as soon as it is made",
        .enabled(if: access("/proc/thread-self/schedstat", R_OK) == 0))
    func readsAtOnce() throws {
        for _ in 0..<20 { #expect(try StandstillWatch().stoppedNanoseconds != nil) }
    }

    @Test("the watch goes on while its handler blocks", .timeLimit(.minutes(20)))
    func blockedHandler() async throws {
        let (beats, continuation) = AsyncStream.makeStream(of: Void.self)
        let isBlocking = Mutex(true)
        let watch = try StandstillWatch {
            continuation.yield()
            while isBlocking.withLock({ $0 }) { usleep(1_000) }
        }
        defer { isBlocking.withLock { $0 = false } }
        for await _ in beats { break }
        let before = watch.readings
        // If the handler held up the readings, this would reach the test's time limit.
        while watch.readings < before + 3 { try await Task.sleep(for: .milliseconds(10)) }
    }

    @Test("the watch calls its handler at every beat", .timeLimit(.minutes(20)))
    func beats() async throws {
        let (beats, continuation) = AsyncStream.makeStream(of: Void.self)
        let watch = try StandstillWatch { continuation.yield() }
        var count = 0
        for await _ in beats {
            count += 1
            if count == 3 { break }
        }
        withExtendedLifetime(watch) {}
    }
}
