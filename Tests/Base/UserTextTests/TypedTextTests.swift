import Testing
import UserText

@Suite("Text as it is typed and shown")
struct TypedTextTests {
    @Test("durations have several parts and spellings")
    func durations() {
        let read = ["1m30s": 90e9, "2min": 120e9, "500\u{3BC}s": 5e5, "500\u{B5}s": 5e5, " 1.5 S": 1.5e9, "1e3ms": 1e9]
        for (text, nanoseconds) in read { #expect(TypedNumber.nanoseconds(text) == nanoseconds, "\(text)") }
        for text in ["", "5", "5M", "30s1m", "1m30", "-1s", "1,5s"] {
            #expect(TypedNumber.nanoseconds(text) == nil, "\(text)")
        }
    }

    @Test(
        "a comma that may separate thousands is never read in silence",
        arguments: [
            ("1,8", ["1", "8"], false), ("2, 500", ["2", "500"], false), ("1000,2000", ["1000", "2000"], false),
            ("4,096", ["4096"], true), ("1,000,000", ["1000000"], true), ("2,500", ["2", "500"], true),
            ("10,000/s", ["10000/s"], true), ("16,1k", ["16", "1k"], true), ("16,1k,64k", ["16", "1k", "64k"], false),
            ("0,5ms,9ms", ["0", "5ms", "9ms"], true), ("0, 5ms", ["0", "5ms"], false),
            ("256,4KiB", ["256", "4KiB"], false), ("0,10ms", ["0", "10ms"], true),
        ])
    func commas(text: String, values: [String], isDoubtful: Bool) {
        #expect(CommaList(text).values == values)
        #expect((CommaList(text).doubt != nil) == isDoubtful)
    }

    @Test(
        "a comma that is likely to be a decimal mark is a conflict, with a spelling for each reading",
        arguments: [
            ("0,5ms", "0.5ms", "'0ms, 5ms'"), ("12,5s", "12.5s", "'12s, 5s'"), ("1,5k", "1.5k", "'1, 5k'"),
            ("0,250ms, 1s", "0.250ms", "'0ms, 250ms'"),
            ("exponential:0,5ms", "exponential:0.5ms", "'exponential:0ms, 5ms'"),
        ])
    func decimalCommas(text: String, one: String, list: String) {
        #expect(
            CommaList(text).conflict?.description.hasSuffix("write \(one) for one value, or \(list) for a list") == true
        )
    }

    @Test("a point that may separate thousands has two readings")
    func points() {
        #expect(TwoReadings(pointIn: "2.500/s")?.description.contains("2500/s for the larger number, or 2.5/s") == true)
        for text in ["2.5", "0.500", "1.234", "1.500ms", "1.500k", "1000"] {
            #expect(TwoReadings(pointIn: text) == nil)
        }
    }

    @Test("control characters and formulas are shown as text")
    func printable() {
        #expect(Printable.line("a\u{1B}[31m\n\u{9B}\u{202E}é") == #"a\u001b[31m\n\u009b\u202eé"#)
        #expect(Printable.lines("a\tb\nc\rd") == "a\tb\nc\\rd")
        for formula in ["=1+1", "@SUM(A1)", "+1", " -x"] {
            #expect(Printable.cell(formula) == "'" + formula)
            #expect(Printable.text(ofCell: Printable.cell(formula)) == formula)
        }
        #expect(Printable.cell("a=1") == "a=1")
    }

    @Test(
        "passwords are hidden in any message",
        arguments: [
            "redis://:S3CRET@h:1", "can't reach redis://ann:S3,CR@ET@h:1/2", "h:1?password=S3CRET",
            "redis-server --requirepass 'a S3CRET'", "env DB_PASSWORD=S3CRET ./server", "API_KEY='S3CRET' ./server",
            "./server --admin-token S3CRET", "x --tls-key-file-pass  S3CRET", #">>> 'masterauth "S3CRET" "b"'"#,
            #"{"Password": "a S3CRET"}"#, "  password: S3CRET", "MYSQL_PWD=S3CRET x", "--user app on '>S3CRET'",
        ])
    func credentials(text: String) {
        let shown = Credentials.hidden(in: text)
        #expect(!shown.contains("S3") && shown.contains(Credentials.mask), "\(shown)")
    }

    @Test("a command's password is hidden in its output in any context, and other words stay")
    func repeated() {
        let shown = Credentials.hidden(in: "can't use horse battery", printedBy: "x --password 'horse battery' -v")
        #expect(shown == "can't use ***")
        let harmless =
            "invalid-token received, duplicate_key=k17, --tls-key=/a.pem, --secret-file f, a wrong password: x"
        #expect(Credentials.hidden(in: harmless) == harmless)
    }
}
