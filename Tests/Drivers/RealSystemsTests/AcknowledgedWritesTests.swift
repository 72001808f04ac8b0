import ByteCoding
import Testing

@testable import RealSystems

@Suite("ZooKeeper's acknowledged writes")
struct AcknowledgedWritesTests {
    @Test(
        "a read is wrong if it misses a write that its client must know",
        arguments: [
            ("new", 20, 20, "correct"), ("later", 30, 20, "correct"), ("old", 10, 19, nil), ("old", 10, 20, "violated"),
            ("old", 20, 25, "violated"), (nil, 0, 20, "violated"),
        ] as [(Bytes?, UInt64, UInt64, String?)])
    func reads(_ value: Bytes?, _ transaction: UInt64, _ seen: UInt64, _ expected: String?) {
        let writes = AcknowledgedWrites()
        writes.noteWrite("/k", "new", transaction: 20)
        writes.noteWrite("/k", "old", transaction: 10)
        writes.noteRead("/k", value.map { ($0, transaction) }, seen: seen)
        #expect(writes.property?.verdict.word == expected)
    }
}
