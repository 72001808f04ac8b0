import UserText

/// Recorded arrival times, for replay as load.
///
/// The text has one time per line or row, in ascending order (``TraceReader``). Equal times are simultaneous arrivals.
/// Times are relative to the first, so both wall-clock timestamps and offsets work.
public struct ArrivalTrace: Sendable, Hashable {
    /// The most arrivals that a trace may have.
    public static let largestCount = 10_000_000
    /// The most bytes that a trace's text may have.
    public static let largestBytes = InputLimit.trace.bytes
    /// The longest that a trace may last, in nanoseconds: a day.
    public static let longestNanoseconds: UInt64 = 86_400_000_000_000

    /// When each operation arrived, in nanoseconds from the first, in ascending order.
    public let starts: [UInt64]

    /// Creates a trace with times relative to the first.
    ///
    /// - Throws: `WorkloadError.impossible` if the times are empty, too many or out of order.
    public init(_ times: [UInt64]) throws(WorkloadError) {
        guard let first = times.first else {
            throw .impossible(subject: "trace", reason: "it has no arrivals; write one time a line, in seconds")
        }
        guard times.count <= Self.largestCount else {
            throw .impossible(subject: "trace", reason: "more than \(Self.largestCount) arrivals")
        }
        if let place = times.indices.dropFirst().first(where: { times[$0] < times[$0 - 1] }) {
            throw .impossible(subject: "trace", reason: "time \(place + 1) is earlier than the one before it")
        }
        guard times[times.count - 1] - first <= Self.longestNanoseconds else {
            throw .impossible(subject: "trace", reason: "it lasts longer than a day")
        }
        starts = times.map { $0 - first }
    }

    /// Reads a trace's text; `name` is for messages.
    ///
    /// - Throws: `WorkloadError.impossible` with the line that can't be read or goes back in time.
    public init(parsing text: [UInt8], name: String) throws(WorkloadError) {
        guard text.count <= Self.largestBytes else {
            throw .impossible(subject: name, reason: "the trace has more than \(Self.largestBytes) bytes")
        }
        var reader = TraceReader(name: name)
        var lines = TextLines()
        do {
            lines.append(try TextDecoder.decode(text), isLast: true)
            while let line = try lines.next() { try reader.read(line, number: lines.number) }
        } catch let error as WorkloadError {
            throw error
        } catch let error as TextDecoder.Failure {
            throw .impossible(subject: name, reason: "\(error.what); \(error.remedy)")
        } catch {
            throw .impossible(subject: "\(name):\(lines.number + 1)", reason: InputLimit.line.sentence)
        }
        self = try reader.trace()
    }

    /// From the first arrival to the last, in nanoseconds.
    public var spanNanoseconds: UInt64 { starts[starts.count - 1] }

    /// The mean arrival rate; nil if all arrivals are simultaneous.
    public var ratePerSecond: Double? {
        spanNanoseconds == 0 ? nil : Double(starts.count - 1) / (Double(spanNanoseconds) / 1e9)
    }

    /// The trace at another mean rate: all gaps are stretched alike.
    ///
    /// - Throws: `WorkloadError.impossible` if it has no rate to change, or would last too long.
    public func scaled(toRatePerSecond rate: Double) throws(WorkloadError) -> ArrivalTrace {
        precondition(rate > 0 && rate.isFinite, "a rate is positive")
        guard let own = ratePerSecond else {
            throw .impossible(subject: "trace", reason: "all arrivals come at once: there is no rate to change")
        }
        let factor = own / rate
        guard Double(spanNanoseconds) * factor <= Double(Self.longestNanoseconds) else {
            throw .impossible(subject: "trace", reason: "at \(plainText(rate)) a second it lasts longer than a day")
        }
        return try ArrivalTrace(starts.map { UInt64(Double($0) * factor) })
    }

    /// A 64-bit FNV-1a hash of the arrival times.
    public var fingerprint: UInt64 {
        var hash: UInt64 = 0xcbf2_9ce4_8422_2325
        for start in starts {
            for shift in stride(from: 0, to: 64, by: 8) {
                hash = (hash ^ ((start >> UInt64(shift)) & 0xFF)) &* 0x100_0000_01b3
            }
        }
        return hash
    }
}
