import ProtocolKit
import Testing
import Tier

@testable import LoopbackRuntime

@Suite("An emulated disk on a real one", .takingTurns)
struct SlowDiskTests {
    @Test("the slower of the two disks decides the time to write, and their times aren't added")
    func overlap() {
        var disk = SlowDisk()
        #expect(disk.remainder(of: .milliseconds(150), bytes: 4_000_000) == .milliseconds(150))
        disk.bytesPerSecond = 16_000_000
        #expect(disk.remainder(of: .milliseconds(150), bytes: 4_000_000) == 0)
        #expect(disk.remainder(of: .milliseconds(300), bytes: 4_000_000) == .milliseconds(50))
    }
}
