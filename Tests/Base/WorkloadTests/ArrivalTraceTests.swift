import Foundation
import Testing
import Workload

@Suite("A recorded trace of arrivals")
struct ArrivalTraceTests {
    private func trace(_ text: String) throws(WorkloadError) -> ArrivalTrace {
        try ArrivalTrace(parsing: Array(text.utf8), name: "t.txt")
    }

    @Test("a trace is read in seconds or nanoseconds relative to its start, skipping comments and empty lines")
    func reads() throws {
        #expect(
            try trace("# a trace\n0\n0.5\r\n\n 0.5 \n1.000000001\n").starts == [
                0, 500_000_000, 500_000_000, 1_000_000_001,
            ])
        #expect(try trace("250ns\n300ns").starts == [0, 50])
        // Stamps of a wall clock, to the nanosecond.
        #expect(try trace("1700000000.123456789\n1700000000.123456790").starts == [0, 1])
    }

    @Test(
        "an invalid trace is rejected with its line number",
        arguments: [
            ("0\n1\nsoon\n", "t.txt:3: 'soon' isn't a time"),
            ("0\n2\n# back\n1\n", "t.txt:4: this time is earlier than the one before it"),
            ("-1\n", "t.txt:1: '-1' isn't a time"), ("1e999\n", "t.txt:1:"),
            ("0\n90000\n", "t.txt:2: this time is more than a day after the first"),
            ("", "t.txt: the trace has no arrivals"), ("# nothing\n\n", "t.txt: the trace has no arrivals"),
            ("1.2.3\n", "t.txt:1:"), ("ns\n", "t.txt:1:"), ("99999999999999999999\n", "t.txt:1:"),
        ])
    func refuses(text: String, message: String) {
        let error = #expect(throws: WorkloadError.self) { try trace(text) }
        #expect(error?.description.contains(message) == true, "\(error?.description ?? "nothing")")
    }

    @Test(
        "a decimal comma keeps its fraction",
        arguments: [
            "0\n0,25\n1\n", "time\n0\n0,25\n1\n", "2024-05-01T10:00:00Z\n2024-05-01T10:00:00,25Z\n2024-05-01T10:00:01Z",
            "2024-05-01T10:00:00,000000000+00:00,a\n2024-05-01T12:00:00,250000000+02:00,b\n2024-05-01T10:00:01,0Z,c",
            "2024-05-01 10:00:00\n2024-05-01 10:00:00,25\n2024-05-01 10:00:01",
        ])
    func decimalCommas(text: String) throws {
        #expect(try trace(text).starts == [0, 250_000_000, 1_000_000_000])
    }

    @Test(
        "a comma that may be a decimal mark as well as a separator is refused",
        arguments: [
            "0\n1,250\n", "0,25s\n0,5s\n", "0,25 get\n1,5 put\n", "time,key\n0,a\n0,25,b\n", "time,key\n0,25,b\n",
            "0,a\n0,25,b\n", "2024-05-01 10:00:00,250000\n2024-05-01 10:00:01,500000\n",
            "2024-05-01 10:00:00,100\n2024-05-01 10:00:01,5\n",
        ])
    func unclearCommas(text: String) {
        #expect(throws: WorkloadError.self) { try trace(text) }
    }

    @Test(
        "a comma before a column of numbers stays a separator",
        arguments: [
            "time,size\n0,25\n1,5\n", "time,agent\n0,a (b; c)\n1,d\n", "0,25,a\n1,5,b\n",
            "2024-05-01 10:00:00,25\n2024-05-01 10:00:01,1500\n",
        ])
    func columns(text: String) throws { #expect(try trace(text).starts == [0, 1_000_000_000]) }

    @Test("scaling a trace changes its mean rate and keeps its pattern")
    func scaling() throws {
        let own = try trace("0\n1\n1\n4\n")
        #expect(own.ratePerSecond == 0.75)
        let fast = try own.scaled(toRatePerSecond: 7.5)
        #expect(fast.starts == [0, 100_000_000, 100_000_000, 400_000_000])
        #expect(throws: WorkloadError.self) { try own.scaled(toRatePerSecond: 1e-6) }
        #expect(throws: WorkloadError.self) { try trace("1\n1\n").scaled(toRatePerSecond: 1) }
    }

    @Test("fingerprints distinguish traces")
    func fingerprint() throws {
        #expect(try trace("5\n6\n").fingerprint == trace("0\n1000000000ns\n").fingerprint)
        #expect(try trace("5\n6\n").fingerprint != trace("5\n6.1\n").fingerprint)
    }
}

@Suite("Think time")
struct ThinkTimeTests {
    private func read(_ text: String) throws(WorkloadError) -> ThinkTime {
        try ThinkTime(parsing: text) { UInt64($0.hasSuffix("ns") ? String($0.dropLast(2)) : $0) }
    }

    @Test(
        "a think time is written in the largest units that leave whole numbers, and read back",
        arguments: [
            (ThinkTime.constant(0), "0ns"), (.constant(5), "5ns"), (.constant(60_000_000_000), "60s"),
            (.exponential(1_500_000), "exponential:1500us"), (.uniform(1, 3_000_000), "uniform:1ns..3ms"),
        ])
    func roundTrip(think: ThinkTime, text: String) throws {
        #expect(think.description == text)
        let json = try JSONEncoder().encode([think])
        #expect(String(decoding: json, as: UTF8.self) == "[\"\(text)\"]")
        #expect(try JSONDecoder().decode([ThinkTime].self, from: json) == [think])
    }

    @Test("a think time in nanoseconds from an older record is read")
    func older() throws {
        let json = Data(#"["exponential:1500000ns"]"#.utf8)
        #expect(try JSONDecoder().decode([ThinkTime].self, from: json) == [.exponential(1_500_000)])
        for damaged in [#"["5"]"#, #"["ms"]"#, #"["18446744073709551615s"]"#] {
            #expect(throws: DecodingError.self) {
                try JSONDecoder().decode([ThinkTime].self, from: Data(damaged.utf8))
            }
        }
    }

    @Test(
        "an invalid think time is rejected",
        arguments: ["", "soon", "normal:1ns", "uniform:3ns..1ns", "uniform:1ns", "99999999999999ns"])
    func refused(text: String) {
        let error = #expect(throws: WorkloadError.self) { try read(text) }
        #expect(error?.description.contains("exponential:1ms") == true)
    }

    @Test(
        "think times have the mean and standard deviation of their distribution",
        arguments: ["1000ns", "exponential:1000ns", "uniform:500ns..1500ns"])
    func moments(text: String) throws {
        let think = try read(text)
        var rng = SeededGenerator(seed: 4)
        let pauses = (0..<20_000).map { _ in Double(think.next(&rng)) }
        let mean = pauses.reduce(0, +) / 20_000
        let deviation = (pauses.reduce(0) { $0 + ($1 - mean) * ($1 - mean) } / 20_000).squareRoot()
        #expect(abs(mean - Double(think.meanNanoseconds)) < 30)
        let expected = ["1000ns": 0, "exponential:1000ns": 1000][text] ?? 1000 / 12.0.squareRoot()
        #expect(abs(deviation - expected) < 30)
    }
}
