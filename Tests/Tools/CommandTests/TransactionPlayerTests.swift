import ByteCoding
import RESP
import Testing
import Tier
import Workload

@testable import Torture

@Suite("Torture's model of transactions", .takingTurns)
struct TransactionPlayerTests {
    enum Flaw: CaseIterable { case none, losesCommit, commitsInPart, keepsAborted }

    /// Plays against a store in memory that loses some answers to commits, and returns the first finding.
    private func finding(_ flaw: Flaw) -> String? {
        var random = SeededGenerator(seed: 1)
        var player = TransactionPlayer(number: 1, commit: .byCoordinator, nodes: 1, random: random.split(1))
        var (stored, written) = ([Int64: [Int64]](), [(key: Int64, list: [Int64])]())
        for _ in 0..<5_000 {
            var writer = ByteWriter()
            _ = player.ask(into: &writer)
            let lines = writer.bytes().text.split(whereSeparator: \.isNewline)
            let words = lines.filter { $0.first != "*" && $0.first != "$" }
            let numbers = words.compactMap { Int64($0) }
            var answer = RESPValue.ok
            switch words[0] {
            case "BEGIN": (written, answer) = ([], .integer(1))
            case "APPEND":
                let list = stored[numbers[1], default: []] + [numbers[2]]
                written.append((numbers[1], list))
                answer = .array(([Int64(list.count)] + list.suffix(8)).map { .integer($0) })
            case "ABORT": for (key, list) in written where flaw == .keepsAborted { stored[key] = list }
            default:
                let (isUnanswered, isFlawed) = (random.chance(0.2), random.chance(0.02))
                if isUnanswered ? random.chance(0.5) : isFlawed && flaw == .losesCommit { written = [] }
                if isUnanswered, flaw == .commitsInPart { written = Array(written.prefix(1)) }
                for (key, list) in written { stored[key] = list }
                guard !isUnanswered else {
                    player.loseConnection()
                    continue
                }
                answer = .simple("COMMITTED")
            }
            if let wrong = player.take(answer) { return wrong }
        }
        return nil
    }

    @Test("it finds a lost, a partial and an aborted write, and nothing in an honest store", arguments: Flaw.allCases)
    func finds(flaw: Flaw) {
        let found = finding(flaw)
        #expect(flaw == .none ? found == nil : found?.contains("committed with the lists") == true, "\(found as Any)")
    }
}
