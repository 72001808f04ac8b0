import Testing
import Verification

/// Which values of a history are the same, as the format of its file defines it.
@Suite("Values of histories")
struct HistoryValueTests {
    /// The verdict on a register to which `written` was written and in which `read` was found.
    static func verdict(
        written: [UInt8], read: [UInt8], isJSON: Bool, model: HistoryModel = .register
    ) throws -> Verdict {
        let event = { (process: Int, type: String, function: String, value: [UInt8]) -> [UInt8] in
            let head =
                isJSON
                ? #"{"process":\#(process),"type":"\#(type)","f":"\#(function)","value":"#
                : "{:process \(process), :type :\(type), :f :\(function), :value "
            return Array(head.utf8) + value + Array("}\n".utf8)
        }
        let nothing = Array((isJSON ? "null" : "nil").utf8)
        var file =
            event(0, "invoke", "write", written) + event(0, "ok", "write", written)
            + event(1, "invoke", "read", nothing) + event(1, "ok", "read", read)
        let history = try HistoryReader(model: model).read { () throws(HistoryError) -> [UInt8] in
            defer { file = [] }
            return file
        }
        #expect(history.operations.count == 2)
        return ConsistencyChecker.judge(history: history.operations, model: .linearizable).verdict(names: history.names)
    }

    private static func verdict(written: String, read: String, isJSON: Bool) throws -> Verdict {
        try verdict(written: Array(written.utf8), read: Array(read.utf8), isJSON: isJSON)
    }

    static let equalInJSON = [
        ("1", "1.0"), ("1", "10e-1"), ("100", "1e2"), ("0", "-0.0"), ("0.5", "5E-1"),
        ("12345678901234567890", "1.2345678901234567890e19"),
        ("1e400", "10e399"), (#""é""#, #""\u00e9""#), (#""\ud83d\ude00""#, "\"😀\""), (#""a\/b""#, #""a/b""#),
        (#"{"a":1,"b":[2,{"c":3,"d":4}]}"#, #"{"b":[2.0,{"d":4,"c":3}],"a":1}"#), ("[1,2]", "[1, 2]"),
    ]

    static let differentInJSON = [
        ("1", "\"1\""), ("9007199254740993", "9007199254740992"), ("9007199254740993.0", "9007199254740992.0"),
        ("1e400", "1e401"), ("\"\u{e9}\"", "\"e\u{301}\""), (#""\u00e9""#, #""e\u0301""#), ("[1,2]", "[2,1]"),
        (#"{"a":1}"#, #"{"a":2}"#), (#"{"\u00e9":1}"#, #"{"e\u0301":1}"#), (#"["a b"]"#, #"["a\" \"b"]"#),
        (#"["a","b"]"#, #"["a\" \"b"]"#), ("\"\"", "null"), ("[]", "null"), (#"{"identity":"5"}"#, "5"),
        ("true", "\"true\""),
    ]

    static let equalInEDN = [
        ("1", "1N"), ("1", "+1"), ("1.0", "1.00"), ("1.0", "1e0"), ("0.1", "0.10000000000000001"), ("1.50M", "1.5M"),
        ("{:a 1, :b 2}", "{:b 2 :a 1}"), ("#{1 2 3}", "#{3 1 2}"), ("[1 2]", "(1 2)"), ("#inst \"2024\"", "\"2024\""),
        ("123456789012345678901234567890N", "123456789012345678901234567890"), ("##Inf", "##Inf"), ("1/2", "1/2"),
    ]

    static let differentInEDN = [
        ("1", "1.0"), ("1.0", "1.0M"), ("##Inf", "##-Inf"), ("#{1 2}", "[1 2]"), (":a", "\"a\""), ("\\a", "\"a\""),
        ("123456789012345678901234567890", "123456789012345678901234567891"), (":\u{e9}", ":e\u{301}"),
        ("{:a 1}", "{:a 1, :b nil}"), ("\"-5\"", "-5"), ("1/2", "1/3"),
    ]

    @Test(
        "different spellings of a value are equal",
        arguments: equalInJSON.map { ($0, true) } + equalInEDN.map { ($0, false) })
    func equal(values: (String, String), isJSON: Bool) throws {
        let verdict = try Self.verdict(written: values.0, read: values.1, isJSON: isJSON)
        #expect(verdict == .correct, "\(verdict.counterexample?.text ?? "")")
    }

    @Test("distinct values differ", arguments: differentInJSON.map { ($0, true) } + differentInEDN.map { ($0, false) })
    func different(values: (String, String), isJSON: Bool) throws {
        #expect(try Self.verdict(written: values.0, read: values.1, isJSON: isJSON).isViolated)
        #expect(try Self.verdict(written: values.0, read: values.0, isJSON: isJSON) == .correct)
    }

    @Test("strings with invalid UTF-8 stay distinct and are shown escaped", arguments: [true, false])
    func invalidText(isJSON: Bool) throws {
        let quote = UInt8(ascii: "\"")
        let texts: [[UInt8]] = [
            [0xff], [0xfe], [0xef, 0xbf, 0xbd], [0xc3], [0xff, 0x35], [0xed, 0xa0, 0x80], [0xed, 0xa0, 0x81],
        ].map { [quote] + $0 + [quote] }
        for written in texts {
            for read in texts {
                let verdict = try Self.verdict(written: written, read: read, isJSON: isJSON)
                #expect(verdict.isCorrect == (written == read), "\(written) \(read)")
            }
        }
        let shown = try Self.verdict(written: texts[0], read: texts[1], isJSON: isJSON).counterexample?.text ?? ""
        #expect(shown.contains(#""\xfe""#), "\(shown)")
    }

    @Test(
        "invalid values are rejected with their line number",
        arguments: [
            (#""\ud800""#, "half of a character"), (#""\ud800\ud801""#, "half of a character"),
            (#""\udc00""#, "half of a character"), (#""\ud800x""#, "half of a character"), (#""\u12""#, "hexadecimal"),
            (#""\u+123""#, "hexadecimal"), (#""\x41""#, "escape"), (#"{"a":1,"a":2}"#, "twice"),
            ("1e99999999999999999999", "beyond a billion"),
        ])
    func refused(value: String, message: String) throws {
        let error = #expect(throws: HistoryError.self) {
            try Self.verdict(written: value, read: value, isJSON: true)
        }
        #expect(error?.line == 1)
        #expect(error?.description.contains(message) == true, "\(error?.description ?? "")")
    }

    @Test("keys and clients aren't Unicode-normalised")
    func keysAndClients() throws {
        let history = try HistoryReaderTests.read(
            """
            {"client":"\u{e9}","op":"put","key":"\u{e9}","value":1,"invoked":1,"returned":2}
            {"client":"e\u{301}","op":"put","key":"e\u{301}","value":2,"invoked":3,"returned":4}
            {"client":"\u{e9}","op":"get","key":"\u{e9}","value":1,"invoked":5,"returned":6}
            """, .kv)
        #expect(history.operations.map(\.key) == [0, 1, 0])
        #expect(history.operations.map(\.client) == [0, 1, 0])
        #expect(ConsistencyChecker.check(history: history.operations, model: .linearizable) == .correct)
    }

    @Test("a plain register may hold a list of two, and a key-value store too")
    func lists() throws {
        let pair = Array("[1 2]".utf8)
        let other = Array("[1 3]".utf8)
        for model in [HistoryModel.register, .casRegister] {
            #expect(try Self.verdict(written: pair, read: pair, isJSON: false, model: model) == .correct)
            #expect(try Self.verdict(written: pair, read: other, isJSON: false, model: model).isViolated)
        }
        let history = try HistoryReaderTests.read(
            """
            {:process 0, :type :invoke, :f :put, :key :a, :value [1 2]}{:process 0, :type :ok, :f :put, :value [1 2]}
            {:process 0, :type :invoke, :f :get, :key :a, :value nil}{:process 0, :type :ok, :f :get, :value [1 2]}
            """, .kv)
        #expect(ConsistencyChecker.check(history: history.operations, model: .linearizable) == .correct)
    }
}
