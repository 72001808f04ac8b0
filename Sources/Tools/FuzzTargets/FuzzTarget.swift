import Measurement
import ProtocolKit

/// A parser of external input, with the properties that must hold for any input.
///
/// The parser never traps, never reads beyond its input, and uses time and memory proportional to the input. Every
/// parsed value survives a round trip through encoding and parsing.
public struct FuzzTarget: Sendable {
    /// The name, which is also the path of the target's folder in the corpus: `message/raft`.
    public let name: String
    /// Parses the bytes and returns whether they were valid. Throws if the value changes in a round trip.
    public let check: @Sendable (UnsafeRawBufferPointer) throws(FuzzFailure) -> Bool

    /// Creates a target.
    public init(
        _ name: String, check: @escaping @Sendable (UnsafeRawBufferPointer) throws(FuzzFailure) -> Bool
    ) {
        self.name = name
        self.check = check
    }

    /// Checks one input and how long it takes.
    ///
    /// - Parameters:
    ///   - memory: where the input is put while it is read.
    ///   - limit: the maximum processor time for any input, in nanoseconds, plus 100 µs for each byte. Both are enough
    ///     for a debug build.
    /// - Returns: whether the input was valid.
    public func run(
        _ input: UnsafeRawBufferPointer, in memory: GuardedMemory, limit: UInt64 = .seconds(1)
    ) throws(FuzzFailure) -> Bool {
        let region = memory.place(input)
        let start = MonotonicClock.threadCPU()
        let isRead = try check(region)
        let time = MonotonicClock.threadCPU() - start
        guard time <= limit + .microseconds(100) * UInt64(input.count) else {
            throw FuzzFailure("\(input.count) bytes took \(time / 1_000_000) ms of processor time")
        }
        return isRead
    }
}

/// A rule that a target broke, in words.
public struct FuzzFailure: Error, Sendable, CustomStringConvertible {
    /// The error, with the input that caused it.
    public let description: String

    /// A broken rule.
    public init(_ description: String) { self.description = description }
}

/// The result of `read`, or nil if it rejects the input, which is correct behaviour.
func unlessRefused<Value: ~Copyable>(_ read: () throws -> Value) -> Value? {
    do { return try read() } catch { return nil }
}

/// The result of `read` on input that was just written, so that a refusal is a failure.
func readBack<Value>(_ written: @autoclosure () -> String, _ read: () throws -> Value) throws(FuzzFailure) -> Value {
    do { return try read() } catch { throw FuzzFailure("\(written()) was written and can't be read: \(error)") }
}
