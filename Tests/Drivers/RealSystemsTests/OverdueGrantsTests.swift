import ByteCoding
import Testing

@testable import RealSystems

@Suite("A grant that is reported after its timeout")
struct OverdueGrantsTests {
    @Test(
        "it shows a second holder only if a hold of its lock lasts from its request to its answer",
        arguments: [("a", 5, 25, true), ("a", 15, 25, false), ("a", 5, 15, false), ("b", 5, 25, false)])
    func overlap(lock: String, granted: Int, end: Int, isSecond: Bool) {
        var grants = OverdueGrants()
        grants.add(lock: Bytes("a"), sent: 10, received: 20)
        let found = grants.endHold(of: Bytes(lock), granted: UInt64(granted), sureUntil: UInt64(end))
        #expect(found == isSecond)
    }

    @Test("the release of a holder whose lease had ended doesn't hide it")
    func staleHolder() {
        var grants = OverdueGrants()
        grants.add(lock: Bytes("a"), sent: 10, received: 20)
        let found = [(1, 4), (5, 25)].map { grants.endHold(of: Bytes("a"), granted: $0, sureUntil: $1) }
        #expect(found == [false, true])
    }
}
