import ByteCoding
import Testing

@Suite("The stable hash")
struct StableHashTests {
    @Test("stays the same for every length, since replicas and replays depend on it")
    func pinned() {
        let hashes = (0...100).map { count in
            (0..<count).map { UInt8(truncatingIfNeeded: 200 + 7 * $0) }.withUnsafeBytes(stableHash)
        }
        #expect(hashes.reduce(0) { $0 &* 31 &+ $1 } == 11_610_865_403_515_996_520)
    }
}
