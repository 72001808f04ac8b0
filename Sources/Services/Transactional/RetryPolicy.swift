import ProtocolKit
import Workload

/// When a client tries an aborted transaction again. All stores share it, so that they can be compared.
public struct RetryPolicy: Sendable {
    /// The most attempts that any policy makes.
    static let mostAttempts = 32

    private let retries: Int
    /// Half the bound of the first pause, in nanoseconds.
    private let unit: UInt64

    /// Declares the option `retries`, and the pace.
    public init(_ options: inout OptionReader) {
        retries = options.integer(
            "retries", 0...Self.mostAttempts - 1, default: Self.mostAttempts - 1,
            "how many times a client tries an aborted transaction again")
        // A transaction takes several round trips, and a shorter pause would meet the same conflict again.
        unit = max(.microseconds(100), options.pace().nanoseconds / 4)
    }

    /// The policy with the default options, on loopback.
    package init() { (retries, unit) = (Self.mostAttempts - 1, .microseconds(100)) }

    /// A random pause in nanoseconds, whose bound doubles from 200 µs to 12.8 ms; nil if the client gives up. On long
    /// links the bound doubles from half a round trip to 32 of them.
    public func pause(after aborts: [AbortCause], _ random: inout SeededGenerator) -> UInt64? {
        guard aborts.count <= retries, aborts.last != .tooLarge else { return nil }
        return 1 + random.below(unit << UInt64(min(aborts.count, 7)))
    }
}
