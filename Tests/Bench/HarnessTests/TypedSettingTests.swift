import Testing
import Tier

@testable import Harness
@testable import InputFiles
@testable import Records

@Suite("Settings whose text has two readings", .takingTurns)
struct TypedSettingTests {
    /// The refusals of a text as a flag, as a value of a scenario and as a list there.
    private func refusals(_ setting: TrialSetting, _ text: String) -> [String] {
        func refusal(_ read: () throws -> Scenario) -> String {
            do { _ = try read() } catch { return "\(error)" }
            return ""
        }
        return [refusal { try Scenario(flags: [(setting, [text])]) }]
            + [text, "[\(text)]"].map { value in refusal { try scenario("\(setting.name): \(value)") } }
    }

    private func scenario(_ entry: String) throws -> Scenario {
        try ScenarioFile.parse("trials:\n  - \(entry)\n", path: "s.yaml")
    }

    @Test(
        "no example of the table is read with a decimal comma in one of its numbers", arguments: TrialSetting.all)
    func decimalCommas(setting: TrialSetting) {
        // Commas in addresses have rules of their own.
        guard setting != .connect else { return }
        for example in setting.example.split(separator: ", ") {
            for number in example.matches(of: /[0-9]+(?=[a-zA-Z%])/) {
                let text = "\(example[..<number.range.lowerBound])0,5\(example[number.range.upperBound...])"
                #expect(!refusals(setting, text).contains(""), "\(text)")
            }
        }
    }

    @Test("every setting of numbers shows both spellings", arguments: TrialSetting.all.filter(\.isNumeric))
    func spellings(setting: TrialSetting) {
        #expect(refusals(setting, "0,5ms").allSatisfy { $0.contains("0.5ms for one value, or '0ms, 5ms'") })
        #expect(refusals(setting, "10.000").allSatisfy { $0.contains("10000 for the larger number, or 10 for") })
    }

    @Test("a bandwidth in small letters is refused", arguments: [TrialSetting.bandwidth, .diskBandwidth])
    func bandwidths(setting: TrialSetting) {
        #expect(refusals(setting, "100mb/s").allSatisfy { $0.contains("100MB/s for bytes, or 100Mbit/s for bits") })
        #expect(refusals(setting, "80kib").allSatisfy { $0.contains("80KiB/s for bytes, or 80Kibit/s for bits") })
        for text in ["100MB/s", "100Mb/s", "100mbit", "100Mbps", "80Kibit/s"] {
            #expect(refusals(setting, text) == ["", "", ""])
        }
    }

    @Test(
        "the parts of one value aren't taken for trials",
        arguments: ["transaction: [steps=8,reads=90%]", "transaction: [steps=8, reads=90%]", "mix: [get=3,put=1]"])
    func parts(entry: String) {
        #expect(#expect(throws: ScenarioError.self) { try scenario(entry) }?.reason.contains("for one trial") == true)
    }

    @Test(
        "quotes, lines and maps say how many trials are meant",
        arguments: [
            (#"["steps=8", "reads=90%"]"#, 2), ("[steps=1,steps=8]", 2), ("\n    - steps=8\n    - reads=90%", 2),
            (#"["steps=8,reads=90%"]"#, 1), ("steps=8,reads=90%", 1), ("{steps: 8, reads: 90%}", 1),
        ])
    func trials(value: String, count: Int) throws {
        #expect(try scenario("transaction: \(value)").matrices[0].combinations().count == count)
    }

    @Test("a workload file is read as Java reads properties")
    func properties() throws {
        let text =
            "# a comment \\\nrecordcount 2,000\nhosts=a,\\\n   b\npath:c\\\\\nthread\\u0063ount = 1\\\n 2\nfieldlength=1,000"
        let file = try WorkloadFile(text, path: "w")
        let values = Dictionary(uniqueKeysWithValues: file.settings.map { ($0.setting, $0.value.value) })
        #expect(values[.keyCount] == "2000" && values[.clients] == "12" && values[.valueSize] == "10000")
        #expect(file.notes.last == "w: not used: hosts, path")
        #expect(throws: ScenarioError.self) { try WorkloadFile("recordcount=1.000", path: "w") }
    }
}
