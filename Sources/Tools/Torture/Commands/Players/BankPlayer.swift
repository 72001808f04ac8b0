import ByteCoding
import RESP
import Workload

/// Moves money between accounts of its own and reads them. It asks for the outcome of transfers whose answers it has
/// lost.
struct BankPlayer: Player {
    private struct Transfer {
        var id: UInt64
        var pair: Int
        var fromFirst: Bool
        var amount: Int64
    }

    private enum Question {
        case open
        case transfer(Transfer)
        case outcome(Transfer)
        case balances(pair: Int)
    }

    private static let pairs = 200
    private static let opening = Int64(1_000)

    private let firstAccount: Int
    private var random: SeededGenerator
    /// The possible balances of the first account of each pair; the two hold `2 * opening` together.
    private var possible = Array(repeating: [opening], count: pairs)
    private var isOpen = false
    private var pending: [Question] = []
    private var firstPending = 0
    private var transfers: UInt64
    /// Transfers whose answer was lost, which leaves their account pair with two possible balances.
    private var lost: [Transfer] = []
    private var unaudited: [Int]?

    /// - Parameter number: the player's number, which determines its accounts.
    init(number: Int, random: SeededGenerator) {
        firstAccount = number * 2 * Self.pairs
        transfers = UInt64(number) << 32
        self.random = random
    }

    mutating func loseConnection() {
        for question in pending[firstPending...] {
            switch question {
            case .open: break
            case .balances(let pair): unaudited?.append(pair)
            case .outcome(let transfer): lost.append(transfer)
            case .transfer(let transfer):
                guard let moved = Self.moved(possible[transfer.pair][0], transfer) else { continue }
                possible[transfer.pair].append(moved)
                lost.append(transfer)
            }
        }
        pending = []
        firstPending = 0
    }

    /// The first account's balance after a transfer; nil if an account would be overdrawn.
    private static func moved(_ balance: Int64, _ transfer: Transfer) -> Int64? {
        let new = transfer.fromFirst ? balance - transfer.amount : balance + transfer.amount
        return (0...2 * opening).contains(new) ? new : nil
    }

    mutating func beginAudit() { unaudited = Array(possible.indices) }

    mutating func ask(into writer: inout ByteWriter) -> Int {
        pending = []
        firstPending = 0
        if !isOpen {
            pending = [.open]
        } else if unaudited != nil {
            for _ in 0..<8 { if let pair = unaudited?.popLast() { pending.append(.balances(pair: pair)) } }
        } else if !lost.isEmpty {
            pending = lost.suffix(8).map { .outcome($0) }
            lost.removeLast(pending.count)
        } else {
            // Use distinct pairs, because the coordinator may reorder transactions that arrive together.
            let first = random.below(Self.pairs)
            for offset in 0..<(1 + random.below(8)) { pending.append(question(on: (first + offset) % Self.pairs)) }
        }
        for question in pending { encode(question, into: &writer) }
        return pending.count
    }

    private mutating func question(on pair: Int) -> Question {
        guard random.chance(0.7), possible[pair].count == 1 else { return .balances(pair: pair) }
        transfers += 1
        return .transfer(
            Transfer(id: transfers, pair: pair, fromFirst: random.chance(0.5), amount: 1 + Int64(random.below(900))))
    }

    private func encode(_ question: Question, into writer: inout ByteWriter) {
        let words: [String]
        switch question {
        case .open: words = ["OPEN", "\(firstAccount)", "\(2 * Self.pairs)", "\(Self.opening)"]
        case .balances(let pair): words = ["BALANCES", "\(firstAccount + 2 * pair)", "2"]
        case .transfer(let transfer):
            let (payer, payee) = accounts(of: transfer)
            words = ["TRANSFER", "\(transfer.id)", "\(payer)", "\(payee)", "\(transfer.amount)"]
        case .outcome(let transfer): words = ["OUTCOME", "\(transfer.id)", "\(accounts(of: transfer).payer)"]
        }
        writer.writeCommand(words.map { Bytes($0) })
    }

    private func accounts(of transfer: Transfer) -> (payer: Int, payee: Int) {
        let first = firstAccount + 2 * transfer.pair
        return transfer.fromFirst ? (first, first + 1) : (first + 1, first)
    }

    mutating func takeRefusal() {
        switch pending[firstPending] {
        case .balances(let pair): unaudited?.append(pair)
        case .outcome(let transfer): lost.append(transfer)
        case .open, .transfer: break
        }
        firstPending += 1
    }

    mutating func take(_ answer: RESPValue) -> String? {
        let question = pending[firstPending]
        firstPending += 1
        switch (question, answer) {
        case (.open, .simple("COMMITTED")): isOpen = true
        case (.transfer(let transfer), .simple("COMMITTED")), (.outcome(let transfer), .simple("COMMITTED")):
            let held = possible[transfer.pair]
            guard let moved = Self.moved(held[0], transfer) else {
                return
                    "a transfer of \(transfer.amount) was committed although account pair \(transfer.pair) held \(held)"
            }
            possible[transfer.pair] = [moved]
        case (.outcome(let transfer), .simple("PENDING")): lost.append(transfer)
        case (.outcome(let transfer), .simple("ABORTED not-done")):
            possible[transfer.pair] = [possible[transfer.pair][0]]
        case (.balances(let pair), .array(let values)):
            guard values.count == 2, case .integer(let first) = values[0], case .integer(let second) = values[1],
                first + second == 2 * Self.opening, possible[pair].contains(first)
            else {
                let held = values.map(KeyValuePlayer.brief).joined(separator: " and ")
                return "account pair \(pair) holds \(held); the first can only hold \(possible[pair])"
            }
        // Aborted, so without effect; an audit reads again.
        case (.balances(let pair), .simple): unaudited?.append(pair)
        case (.open, .simple), (.transfer, .simple): break
        // The outcome is forgotten, or can't be asked for: both balances stay possible.
        case (.outcome, .error): break
        default: return "\(question) was answered \(answer)"
        }
        return nil
    }
}
