import ProtocolKit
import Testing

@testable import RealSystems

@Suite("The names of Consul's keys")
struct ConsulKeyTests {
    @Test("the usual prefix has only characters that Consul 1.21.5 takes, and keeps its length")
    func usual() {
        let drawn = NamePrefix.drawn(behind: nil)
        let prefix = Consul.keyPrefix(for: drawn)
        #expect(prefix.hasPrefix("coordbench-") && prefix.count == drawn.count)
        #expect(prefix.allSatisfy { $0.isLetter || $0.isNumber || $0 == "-" })
    }

    @Test("a user's prefix stays as it is", arguments: ["team/load/", "app:", "coordbench:mine/"])
    func chosen(start: String) {
        let prefix = Consul.keyPrefix(for: NamePrefix.drawn(behind: start))
        #expect(prefix.hasPrefix(start) && !prefix.dropFirst(start.count).contains(":"))
    }
}
