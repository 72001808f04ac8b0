import ByteCoding
import ProtocolKit
import Testing
import Workload

@testable import FileSystem

@Suite("The judge of the file system")
struct FileJudgeTests {
    private typealias Step = (action: FileOperation.Action, answer: FileResponse.Answer?)

    /// The verdicts on operations that follow each other, except that those in `overlapping` last to the end.
    private func verdicts(_ steps: [Step], overlapping: [Int] = [], mix: String = "race") throws -> [String] {
        let options = WorkloadOptions(mix: try OperationMix(parsing: mix), valueSize: .fixed(16))
        var judge = FileJudge(options: options, promise: FilePromise())
        for (place, step) in steps.enumerated() {
            var completion = step.answer.map { Completion.answered(FileResult(answer: $0, node: NodeID(0))) }
            if case .refused? = step.answer { completion = .failed(.rejected) }
            judge.record(
                client: 0, user: place, note: FileOperation(.race, step.action),
                completion: completion ?? .indeterminate(.timedOut),
                sent: UInt64(10 * place), received: overlapping.contains(place) ? 1_000 : UInt64(10 * place + 5))
        }
        return judge.verdicts(budgetNanoseconds: .seconds(60)).map(\.verdict.word)
    }

    private func file(_ verifier: UInt64) -> FileStatus {
        FileStatus(isDirectory: false, length: 0, verifier: verifier)
    }

    private func create(_ name: LoadFile, _ verifier: UInt64) -> Step {
        (.create(name, verifier: verifier), .done(file(verifier)))
    }

    private func listing(_ names: Bytes...) -> Step {
        (.list(directory: 0), .page(names.map { ($0, file(7)) }, cursor: 0))
    }

    @Test("a listing shows a file that is being renamed under one name, not under both or none")
    func rename() throws {
        let begun = [create(.shared(0), 7), (.rename(0, to: 1), .done(file(7)))]
        let listings = [[listing("0"), listing("1")], [listing("1"), listing("0")], [listing("0", "1")], [listing()]]
        let words = try listings.flatMap { try verdicts(begun + $0, overlapping: [1]) }
        #expect(words == ["correct", "violated", "violated", "violated"])
    }

    @Test("an unanswered operation may take effect late, but only once")
    func unanswered() throws {
        let gone: Step = (.stat(.shared(0)), .missing)
        let once = [create(.shared(0), 7), (.delete(.shared(0)), nil), (.stat(.shared(0)), .done(file(7))), gone]
        #expect(try verdicts(once) == ["correct"])
        #expect(try verdicts(once + [create(.shared(0), 8), gone]) == ["violated"])
    }

    @Test("a rename may collide for a file that was never seen, only if one may have been created")
    func unseen() throws {
        let collision: [Step] = [create(.shared(1), 7), (.rename(0, to: 1), .exists(file(7)))]
        #expect(try verdicts([(.create(.shared(0), verifier: 8), nil)] + collision) == ["correct"])
        #expect(try verdicts(collision) == ["violated"])
    }

    @Test("creates alone are judged by the count at the end, and prove nothing without it")
    func census() throws {
        let creates = [create(.own(1 << 32), 1 << 32), (.create(.own(2 << 32), verifier: 2 << 32), nil)]
        let words = try (0...3).flatMap { count in
            try verdicts(creates + [(.census, .done(FileStatus(isDirectory: true, length: count, verifier: 0)))])
        }
        #expect(words == ["violated", "correct", "correct", "violated"])
        #expect(try verdicts(creates) == ["unknown"])
    }

    @Test("a synced append must be read back whole, and the verdict is unknown until it is")
    func bytes() throws {
        let handle = FileHandle(file: .log(0), node: NodeID(0), lease: 1)
        let (synced, other) = (Transfer(number: 1, count: 16), Transfer(number: 2, count: 16))
        let written: [Step] = [
            (.append(handle, synced), .length(16)), (.sync(handle), .length(16)), (.append(handle, other), .length(32)),
        ]
        func word(_ answers: FileResponse.Answer...) throws -> String? {
            try verdicts(written + answers.map { (.read(.log(0), position: 0, bytes: 16), $0) }, mix: "append").last
        }
        let right = FileResponse.Answer.data(synced.data, fileLength: 16)
        let unavailable = FileResponse.Answer.refused(.rejected("unavailable"))
        #expect(try [word(right), word(unavailable, right)] == ["correct", "correct"])
        #expect(try [word(), word(right, unavailable)] == ["unknown", "unknown"])
        let damaged = Bytes(synced.data.array.dropLast() + [~synced.data[15]])
        let wrong: [FileResponse.Answer] = [
            .data(other.data, fileLength: 16), .data(damaged, fileLength: 16), .data("", fileLength: 0),
            .data("", fileLength: 16), .missing,
        ]
        #expect(try wrong.map { try word($0) } == Array(repeating: "violated", count: 5))
    }
}
