import Testing

@testable import Measurement

@Suite("Packed histograms")
struct PackedHistogramTests {
    private static func histogram(_ values: some Sequence<UInt64>) -> LatencyHistogram {
        values.reduce(into: LatencyHistogram()) { $0.record($1) }
    }

    @Test("a packed histogram answers, adds and records as a full one")
    func same() {
        let (first, second) = ((1...3000).map { UInt64($0 * $0 * 97) }, (1...700).map { UInt64($0 % 3 * 97) })
        var packed = LatencyHistogram.packed()
        packed.add(Self.histogram(first).packed)
        packed.add(Self.histogram(second))
        let full = Self.histogram(first + second)
        #expect(packed.counts.isEmpty)
        #expect(packed == full && packed.totalCount == 3700)
        #expect(packed.percentileSpectrumText() == full.percentileSpectrumText())
        packed.record(5)
        #expect(packed == Self.histogram(first + second + [5]) && packed != full)
    }
}
