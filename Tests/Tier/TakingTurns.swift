import Testing

/// Lets only a few of the tests that have it run at the same time.
///
/// `swift test` starts all tests at once. Hundreds of servers and processes would then starve each other.
package struct TakingTurns: SuiteTrait, TestTrait, TestScoping {
    private actor Places {
        private var free = 2
        private var waiting: [CheckedContinuation<Void, Never>] = []

        func take() async {
            guard free == 0 else { return free -= 1 }
            await withCheckedContinuation { waiting.append($0) }
        }

        func giveBack() {
            if waiting.isEmpty { free += 1 } else { waiting.removeFirst().resume() }
        }
    }

    private static let places = Places()

    package var isRecursive: Bool { true }

    package func provideScope(
        for test: Test, testCase: Test.Case?, performing function: @Sendable () async throws -> Void
    ) async throws {
        await Self.places.take()
        do {
            try await function()
        } catch {
            await Self.places.giveBack()
            throw error
        }
        await Self.places.giveBack()
    }
}

extension Trait where Self == TakingTurns {
    /// For tests that start processes or use sockets.
    package static var takingTurns: Self { TakingTurns() }
}
