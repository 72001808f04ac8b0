import ProtocolKit
import Testing

@Suite("Timeouts that follow the round trip")
struct PaceTests {
    private struct Times: SystemOptions {
        let election: UInt64
        let pause: UInt64

        init(_ options: inout OptionReader) {
            election = options.timeout("election-ms", 10...60_000, default: 300, "a timeout")
            _ = options.toggle("other", default: true, "no time")
            pause = options.pace().pause(.milliseconds(1))
        }
    }

    private static let descriptor = SystemDescriptor(
        name: "timed", family: .consensus, summary: "", source: "", options: Times.self, defaultNodes: 1,
        nodeRange: 1...1)

    @Test(
        "a default stays up to 30 ms, then follows the pace within its range, and a chosen value never does",
        arguments: [
            ("timed", 300, 1), ("timed[round-trip-ms=4]", 300, 1), ("timed[round-trip-ms=30]", 300, 8),
            ("timed[round-trip-ms=31]", 600, 8), ("timed[round-trip-ms=600]", 6_000, 150),
            ("timed[round-trip-ms=60000]", 60_000, 15_000), ("timed[election-ms=70,round-trip-ms=600]", 70, 150),
        ] as [(String, UInt64, UInt64)])
    func follows(variant: String, election: UInt64, pause: UInt64) throws {
        let times = try Times(Variant(parsing: variant).options, for: Self.descriptor)
        #expect(times.election == .milliseconds(election) && times.pause == .milliseconds(pause))
    }

    @Test("the pace is listed once, after the system's own options")
    func listed() {
        #expect(Self.descriptor.options.map(\.name) == ["election-ms", "other", "round-trip-ms"])
        #expect(Self.descriptor.flaws.isEmpty)
    }

    @Test(
        "only a chosen timeout that spans fewer round trips than its default is called too short",
        arguments: [
            ("timed", 600, nil), ("timed[election-ms=6000]", 600, nil), ("timed[election-ms=20]", 1, nil),
            ("timed[round-trip-ms=600]", 600, nil), ("timed[election-ms=5999]", 600, "election-ms=5999 is too short"),
            ("timed[round-trip-ms=0]", 600, "round-trip-ms=0 is too short for round trips of 600 ms"),
        ] as [(String, Int, String?)])
    func tooShort(variant: String, milliseconds: Int, expected: String?) throws {
        let chosen = ChosenTimeout.all(in: try Variant(parsing: variant).options, of: Self.descriptor)
        let objection = ChosenTimeout.objection(to: chosen, at: Pace(milliseconds: milliseconds))
        if let expected { #expect(objection?.hasPrefix(expected) == true) } else { #expect(objection == nil) }
    }
}
