import ByteCoding
import ProtocolKit
import Workload

/// A value of 256 bytes.
func sampleValue(_ seed: UInt64 = 1) -> Bytes {
    var random = SeededGenerator(seed: seed)
    return Bytes((0..<256).map { _ in UInt8(truncatingIfNeeded: random.next()) })
}

/// A key like the load generator's: short, and unique for each number.
func sampleKey(_ number: Int) -> Bytes {
    Bytes("key:\(number)")
}

/// An unexpected answer, which means that the benchmark would be measuring an error path.
struct WrongAnswer: Error {
    let what: String
}
