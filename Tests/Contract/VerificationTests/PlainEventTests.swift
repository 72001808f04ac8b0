import Testing
import Tier
import Workload

@testable import Verification

@Suite("The short cut for usual events")
struct PlainEventTests {
    private static let events = [
        (false, "{:index 3, :time 15000, :type :invoke, :process 7, :f :write, :value [12 -4]}"),
        (false, "{:type :ok\n:f :cas :value [:a [nil \"x y\"]] :key \"k\" :process 0}"),
        (false, "{:time 98765432109876 :index 12345678 :process 7654321 :type :fail :f :read :value [:abcdefgz 90]}"),
        (true, #"{"process": 1, "type": "info", "f": "read", "key": null, "value": [null, "a", 5], "time": 9}"#),
        (false, "{:type :fail :node \"n1\" :f :write :error [:timeout \"no answer\"] :value 3 :process 2}"),
        (false, "{:value[1 2] :key\"k\" :f :cas, :process 3, :type :ok, :time 12345678901234}"),
        (true, #"{"process":1,"type":"ok","f":"write","value":[3,4],"index":12345678901234}"#),
        (true, #"{"node": "n2", "process": 1, "type": "ok", "f": "read", "error": null, "value": 4}"#),
    ]

    /// The notes after an event with the fields `node` and `error`.
    private static var earlierNotes: HistoryNotes {
        let text = "{:type :invoke :f :write :value 1 :process 0 :node 1 :error 2}"
        var (reader, notes) = (DataReader(HistoryBytes(of: Array(text.utf8)), isJSON: false), HistoryNotes())
        if case .map(let pairs)? = try? reader.next() {
            _ = try? HistoryEvent(HistoryFields(pairs, known: HistoryEvent.fieldNames, line: 1), &notes)
        }
        return notes
    }

    private func fields(_ event: HistoryEvent) -> String {
        let values = [event.client, event.key, event.value].map { $0?.encoding }
        return
            "\(values) \(event.type) \(event.function) \([event.verb]) \(event.hasValue) \([event.time, event.index])"
    }

    @Test("a comment is never read as a value, wherever a chunk ends")
    func comments() throws {
        let text = Array(
            """
            {:process 0, :type :invoke, :f :write :value 1}\(String(repeating: " ", count: 1 << 16))
            {:process 0, :type :ok, :f :write :value 1}
            {:process 0, :type :invoke, :f :read, :value ; once x
             nil}
            {:process 0, :type :ok, :f :read, :value ; once 1 :index
             2}\(String(repeating: " ", count: 20))
            """.utf8)
        for end in (text.count - 200)..<text.count {
            var chunks = [Array(text[end...]), Array(text[..<end])]
            let history = try HistoryReader(model: .register).read { chunks.popLast() ?? [] }
            #expect(history.operations.map(\.result) == [0, 2], "\(end)")
        }
    }

    @Test("whatever it takes of a damaged event, the general reader reads the same way", .slow, arguments: events)
    func agrees(isJSON: Bool, text: String) throws {
        // Each event meets the layout that the damaged ones before it have left.
        var (random, taken, layout) = (SeededGenerator(seed: 1), 0, EventLayout())
        let alphabet = Array("{}[]():;,\"\\#_-+.019/`azéNenilt \n\t".utf8)
        for round in 0..<4_000 {
            var bytes = Array(text.utf8)
            for _ in 0..<(round == 0 ? 0 : 1 + random.below(2)) {
                let place = random.below(bytes.count)
                bytes.replaceSubrange(
                    place..<place + random.below(2), with: alphabet.shuffled(using: &random).prefix(random.below(2)))
            }
            let (quick, general) = (HistoryBytes(of: bytes), HistoryBytes(of: bytes))
            var (quickReader, quickNotes) = (DataReader(quick, isJSON: isJSON), Self.earlierNotes)
            var event = HistoryEvent(line: 1)
            guard quickReader.readUsual(&event, &layout, quickNotes.skippedFields) else {
                #expect(round > 0)
                continue
            }
            taken += 1
            quickNotes.count(.unknownField, line: 1, times: Int(event.skippedFields))
            var (reader, notes) = (DataReader(general, isJSON: isJSON), Self.earlierNotes)
            let input = Comment(rawValue: String(decoding: bytes, as: UTF8.self))
            guard case .map(let pairs)? = try? reader.next() else { return _ = Issue.record(input) }
            let expected = try HistoryEvent(HistoryFields(pairs, known: HistoryEvent.fieldNames, line: 1), &notes)
            #expect(fields(event) == fields(expected) && quickNotes.sentences == notes.sentences, input)
            #expect(try quick.line == general.line && quick.lookAhead(9) == general.lookAhead(9), input)
        }
        #expect(taken > 100)
    }
}
