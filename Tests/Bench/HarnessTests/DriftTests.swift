import Measurement
import Testing
import Workload

@testable import Records

@Suite("Drift within the life of a server")
struct DriftTests {
    /// The marks of a window of 4.8 s, whose figures depend on the share of it that has passed.
    private func marks(
        seed: UInt64 = 1, blocks: Int = 1, speed: (Double) -> Double = { _ in 1 }, latency: ((Double) -> Double)? = nil,
        rate: (Double) -> Double
    ) throws -> [Validity.Reason] {
        var random = SeededGenerator(seed: seed)
        var record = try RecordExamples.record()
        record.validity = Validity()
        record.plan.arrival = latency == nil ? .closed(thinkNanoseconds: 0) : .constant(perSecond: 10_000)
        record.windowNanoseconds = 4_800_000_000
        record.timeline = Timeline()
        record.hostSpeeds = (0..<10).map { speed((Double($0) + 0.5) / 10) }
        record.blocks = BlockRecord(firstTrial: 1, throughputs: Array(repeating: 1, count: blocks))
        for interval in 0..<48 as Range<UInt64> {
            let time = (Double(interval) + 0.5) / 48
            let noise = 0.95 + 0.1 * random.unitInterval()
            record.timeline?.record(
                UInt64(1_000 * rate(time) * noise), atNanoseconds: interval * 100_000_000,
                latencyNanoseconds: UInt64(1e6 * (latency?(time) ?? 1) * noise), areCompletions: true)
        }
        TrialValidity.judgeSteadiness(&record)
        return record.validity.refusals
    }

    @Test("a server that slows by 30 % is marked, and a steady one isn't", arguments: 1...8 as ClosedRange<UInt64>)
    func slowing(seed: UInt64) throws {
        #expect(try marks(seed: seed, rate: { 1 - 0.3 * $0 }) == [.notSteady])
        #expect(try marks(seed: seed, rate: { $0 < Double(seed) / 9 ? 1 : 0.7 }) == [.notSteady])
        #expect(try marks(seed: seed, rate: { _ in 1 }) == [])
    }

    @Test("latency that doubles in an open loop is marked")
    func latency() throws {
        #expect(try marks(latency: { 1 + $0 }, rate: { _ in 1 }) == [.notSteady])
        #expect(try marks(latency: { $0 < 0.7 ? 1 : 2 }, rate: { _ in 1 }) == [.notSteady])
        #expect(try marks(latency: { _ in 1 }, rate: { _ in 1 }) == [])
    }

    @Test("differences between starts are no drift, but a fall after each start is")
    func starts() throws {
        #expect(try marks(blocks: 8, rate: { 1 + ($0 * 8).rounded(.down) / 10 }) == [])
        #expect(try marks(blocks: 8, rate: { 1 - 0.3 * ($0 * 8).truncatingRemainder(dividingBy: 1) }) == [.notSteady])
    }

    @Test("a drift that the machine shares is noise")
    func machine() throws {
        #expect(try marks(speed: { 1 - 0.3 * $0 }, rate: { 1 - 0.3 * $0 }) == [.noisyHost])
        #expect(try marks(speed: { Int($0 * 10) % 2 == 0 ? 1 : 2 }, rate: { 1 - 0.3 * $0 }) == [.notSteady])
        #expect(try marks(speed: { 1 - 0.1 * $0 }, rate: { 1 - 0.5 * $0 }) == [.notSteady])
    }
}
