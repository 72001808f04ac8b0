import ByteCoding
import Testing

@testable import RealSystems

@Suite("The slot map of a Redis Cluster")
struct RedisMapTests {
    /// A wrong slot would show in no run, because the client follows the redirection.
    @Test(
        "a key has the slot that Redis gives it",
        arguments: [("123456789", 0x31C3), ("foo", 12_182), ("a{foo}b", 12_182)])
    func slots(_ key: String, _ slot: Int) {
        let endpoint = Endpoint(address: .anyLoopback, host: "")
        var map = RedisMap(primary: RedisNode(server: 0, endpoint: endpoint))
        map.slots = (0..<RedisMap.slotCount).map { UInt16($0) }
        #expect(map.place(of: Bytes(key)) == slot)
    }
}
