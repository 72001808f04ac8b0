/// The operations of one kind that have ended while the load went on after its window.
package struct OvertimeCount: Sendable, Codable {
    package var answered: UInt64 = 0
    package var failed: UInt64 = 0

    func adding(_ other: OvertimeCount) -> OvertimeCount {
        OvertimeCount(answered: answered + other.answered, failed: failed + other.failed)
    }
}
