import Measurement
import Testing

@testable import RealSystems

@Suite("Connections that wait in a pool after their timeouts")
struct PoolWaitsTests {
    @Test("the oldest leave, ever more rarely, until all have their answers")
    func leaves() {
        var waits = PoolWaits()
        var numbers = Array(0..<10)
        for number in numbers { waits.add(number, at: 0) }
        var seconds: [UInt64] = []
        for second in UInt64(0)..<100 {
            for number in numbers.reversed() where waits.takeLeave(of: number, at: .seconds(second)) {
                #expect(number == numbers.removeFirst())
                waits.remove(number)
                seconds.append(second)
            }
        }
        #expect(seconds == [2, 6, 14, 30, 62])
        for number in numbers { waits.remove(number) }
        waits.add(10, at: .seconds(100))
        let leavesSoon = waits.takeLeave(of: 10, at: .seconds(102))
        #expect(leavesSoon)
    }
}
