import Testing

@testable import Measurement

@Suite("The time that a CPU quota takes")
struct ThrottlingTests {
    @Test("both versions of control groups are read", arguments: ["throttled_usec 7", "throttled_time 7000"])
    func read(line: String) {
        let files = ["/group/cpu.stat": "nr_periods 9\nnr_throttled 2\n\(line)\n"]
        #expect(Processors.throttledNanoseconds(in: ["/group"]) { files[$0] } == 7_000)
        #expect(Processors.throttledNanoseconds(in: []) { files[$0] } == nil)
    }
}
