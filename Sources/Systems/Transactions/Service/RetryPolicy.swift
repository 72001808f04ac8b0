import ProtocolKit
import Workload

/// When a client tries an aborted transaction again. All stores share it, so that they can be compared.
public struct RetryPolicy: Sendable {
    /// The most attempts that any policy makes.
    static let mostAttempts = 32

    private let retries: Int

    /// Declares the option `retries`.
    public init(_ options: inout OptionReader) {
        retries = options.integer(
            "retries", 0...Self.mostAttempts - 1, default: Self.mostAttempts - 1,
            "how many times a client tries an aborted transaction again")
    }

    /// A random pause in nanoseconds, whose bound doubles from 200 µs to 12.8 ms; nil if the client gives up.
    public func pause(after aborts: [AbortCause], _ random: inout SeededGenerator) -> UInt64? {
        guard aborts.count <= retries, aborts.last != .tooLarge else { return nil }
        return 1 + random.below(UInt64.microseconds(100) << UInt64(min(aborts.count, 7)))
    }
}
