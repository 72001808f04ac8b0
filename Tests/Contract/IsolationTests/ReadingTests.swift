import Isolation
import Testing
import Verification

@Suite("Reading histories of transactions")
struct ReadingTests {
    @Test(
        "EDN and JSON are read in all their spellings",
        arguments: [
            """
            ; a comment [
            #jepsen.history.Op{:index 0 :process 0 :type :invoke :value [[:append :x "a]"]]}
            {:process :nemesis, :type :info, :f :kill, :value {"n1" #{\\] "}"}}}
            #_{:process 9} {:process 0 :type :ok :error #inst "2020" :value ((:append :x "a\\u005d"))}
            {:process 1 :type :invoke :value [[:r :x nil]]} {:process 1 :type :ok :value [[:r :x nil]]}
            """,
            """
            [{"process":0,"type":"invoke","f":"txn","value":[["append",1.0,99999999999999999999]]},
             {"process":0,"type":"ok","f":"txn","value":[["append",1,99999999999999999999]]},
             {"Process":"b","type":"invoke","value":[["r",1,null]]}, {"process":"b","type":"ok","value":[["r",10e-1,[]]]}]
            """,
        ])
    func spellings(text: String) throws {
        #expect(try read(text).history.keys.count == 1)
        #expect(try findings(text).anomalies == [.realTime])
    }

    @Test(
        "a file that is no such history is refused with its line",
        arguments: [
            ("", "the file is empty"), ("hello", "line 1: something other"),
            ("\n{:process 0 :type :invoke :value [[:append 1", "line 2: the file ends inside"),
            ("[{:process 0 :type :invoke :value []}", "outer list"),
            ("{:process 0 :type :ok :value []}\n{:process 0 :type :invoke :value []}", "line 1: an :ok of process 0"),
            ("0 :invoke :txn [[:append 1\n1]]", "line 1: a step that isn't"),
            ("{:process 0 :type :invoke :value []}\n{:process 0 :type :invoke :value []}", "line 2: process 0 begins"),
            ("{:process 0 :type :start :value []}", "no type of event :start"), ("{:type :ok}", "without 'process'"),
            ("{:process 0 :type :invoke :type :ok}", "each field once"),
            ("{:process 0 :type :invoke :f :read :value 3}", "no list of steps"),
            ("{:process 0 :type :invoke :value [[:w 1 1]]}", "--model rw-register"),
            ("{:process 0 :type :invoke :value [[:append 1]]}", "a step that isn't"),
            ("{:process 0 :type :invoke :value [[:append 1 nil]]}", "a write of nil"),
            (concurrent(["[:r 1 7]"]), "line 2: a step that isn't"),
            (
                "{:process 0 :type :invoke :value [] :index 2} {:process 0 :type :ok :value [] :index 1}",
                "--ignore-times"
            ),
        ])
    func refused(text: String, message: String) {
        let error = #expect(throws: HistoryError.self) { try read(text) }
        #expect(error?.description.contains(message) == true, "\(error as Any)")
    }

    @Test("an event that is too long is refused, and a history of many buffers is read")
    func lengths() throws {
        let long = "{:process 0 :type :invoke :value [" + String(repeating: "[:r 1 nil]", count: 500_000) + "]}"
        #expect(#expect(throws: HistoryError.self) { try read(long) }?.what == "an event that is too long")
        let padding = String(repeating: " ", count: 3_001)
        let many = (0..<2_000).map { concurrent(["[:append \($0) 1]\(padding)[:r \($0) [1]]"]) }.joined(separator: "\n")
        #expect(try read(many).history.transactions.count == 2_000)
        #expect(try read(many, limit: 5).history.obstacle == "the history has more than 5 operations")
    }

    @Test("log lines are read after any prefix, and other lines are counted")
    func log() throws {
        let text = """
            [2024-05-01 10:00:00,123] INFO starting
            0\t:invoke\t:txn\t[[:w 4 1]]
            :nemesis :info :kill {"n1
            INFO jepsen.util:0 :fail :txn [[:w 4 1]] :conflict
            1   :invoke :txn    [[:r 4 nil]]
            1   :ok     :txn    [[:r 4 1]]
            """
        #expect(try findings(text, .register).anomalies == [.abortedRead])
        #expect(try read(text, .register).notes.contains("lines without an event: 1; skipped"))
    }

    @Test("completions alone decide every level that needs no real time")
    func completions() throws {
        func alone(_ values: String...) -> String {
            values.enumerated().map { "{:process \($0) :type :ok :value [\($1)]}" }.joined(separator: "\n")
        }
        let late = try findings(alone("[:append 1 1]", "[:r 1 []]"))
        #expect(late.strongestLevel == .serializable && late.verdict(at: .strictSerializable).isUnknown)
        #expect(try findings(alone("[:r 2 []] [:append 1 1]", "[:r 1 []] [:append 2 1]")).anomalies == [.writeSkew])
        // The transaction that appended 2 may have had no completion.
        #expect(try findings(alone("[:append 1 1]", "[:r 1 [1 2]]")).verdict(at: .readCommitted).isUnknown)
    }

    @Test("without indices, a time that steps back is noted, and joined logs are refused")
    func earlyTimes() throws {
        func history(readFrom start: Int, to end: Int) -> String {
            """
            {:process 0 :type :invoke :value [[:append 1 1]] :time 100}
            {:process 0 :type :ok :value [[:append 1 1]] :time 200}
            {:process 1 :type :invoke :value [[:r 1 nil]] :time \(start)}
            {:process 1 :type :ok :value [[:r 1 []]] :time \(end)}
            """
        }
        #expect(try read(history(readFrom: 170, to: 300)).unsettledLine == 3)
        for (first, second) in [("2000", "1000"), ("2.5", "1.5")] {
            let alone = [first, second].map { "{:process 0 :type :ok :value [[:r 1 []]] :time \($0)}\n" }.joined()
            #expect(throws: HistoryError.self) { try read(alone) }
        }
        #expect(try findings(history(readFrom: 230, to: 300)).anomalies == [.realTime])
        #expect(throws: HistoryError.self) { try read(history(readFrom: 10, to: 30)) }
    }

    @Test("a repeated append is an error that names both lines")
    func repeated() {
        let error = #expect(throws: RepeatedWrite.self) {
            try findings(concurrent(["[:append 1 1]", "[:append 1 1]"]))
        }
        #expect(error?.first == 1 && error?.second == 2 && error?.words == "append of 1 to key 1")
    }

    @Test("transactions on one line are numbered by their invocations, and an observer's events are skipped")
    func naming() throws {
        let text = concurrent(["[:r :x []] [:append :y 1]", "[:r :y []] [:append :x 1]"])
        #expect(try read(text).areNamedByLine)
        let reader = try read(text.replacing("\n", with: " ") + "{:process :clock :type :info :f :skew :value 3}")
        #expect(!reader.areNamedByLine && reader.history.transactions.count == 2)
        #expect(reader.notes.contains { $0.hasSuffix("observers: 1; skipped") })
    }

    private func bank(_ reads: String..., total: Int64? = nil, allowsNegative: Bool = false) throws -> BankCheck {
        let transfer = "{:process 0 :type :invoke :f :transfer} {:process 0 :type :ok :f :transfer}\n"
        let text = reads.map { "{:process 1 :type :invoke :f :read} {:process 1 :type :ok :f :read :value \($0)}\n" }
        return try BankCheck(
            total: total, allowsNegative: allowsNegative, limit: 99, ignoresTimes: false,
            source: chunks(of: transfer + text.joined()))
    }

    @Test("a bank's reads must agree on the total, from snapshot isolation up")
    func totals() throws {
        #expect(try bank("{0 6, 1 4}", "{0 5, 1 5}").verdict(at: .serializable).isCorrect)
        #expect(try bank("{0 6, 1 4}", "{0 5, 1 4}").verdict(at: .snapshotIsolation).isViolated)
        #expect(try bank("{0 6, 1 4}", "{0 5, 1 4}").verdict(at: .readCommitted).isUnknown)
        #expect(try bank("{0 6, 1 4}").verdict(at: .serializable).isUnknown)
        #expect(try bank("{0 6, 1 4}", total: 11).verdict(at: .serializable).isViolated)
        #expect(try bank("{0 11, 1 -1}", total: 10).verdict(at: .serializable).isViolated)
        #expect(try bank("{0 11, 1 -1}", total: 10, allowsNegative: true).verdict(at: .serializable).isCorrect)
        #expect(try bank("{0 10, 1 nil}", total: 10).verdict(at: .serializable).isViolated)
        #expect(try bank("{}", "{}").verdict(at: .serializable).isUnknown)
        #expect(throws: HistoryError.self) { try bank("[6 4]") }
    }
}
