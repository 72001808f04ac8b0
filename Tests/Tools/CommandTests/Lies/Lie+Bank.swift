import ByteCoding
import RESP

extension Lie {
    /// The lies of a bank. They change no total unless they say so, so that each is caught by its own property.
    static let bank = [
        uncheckedFunds, doubleSpend, halfTransfer, unappliedCommit, appliedAbort, doubleTransfer, wrongPayee,
        dirtyAudit,
    ]

    private static let atomicity: Set = ["atomic", "compensated"]
    private static let committed = RESPValue.simple("COMMITTED")

    /// A lie about transfers that the node answers with `honest`. The balances and audits that follow show the changes
    /// that `change` returns, as if the bank's accounts had them.
    private static func aboutTransfers(
        _ name: String, breaks: Set<String>, kind: String = "transfer", amounts: ClosedRange<Int64> = 1...100,
        honest: RESPValue = committed,
        told: RESPValue = committed,
        change: @escaping @Sendable (_ from: Int64, _ to: Int64, _ amount: Int64) -> [(account: Int64, by: Int64)]
    ) -> Lie {
        Lie(
            name: name, breaks: breaks, kind: kind, commands: ["TRANSFER"],
            answer: { value, words, liar in
                if words.first == "TRANSFER" {
                    let numbers = words.dropFirst(2).compactMap { Int64($0.text) }
                    guard liar.lies(if: value == honest && amounts.contains(numbers[2])) else { return }
                    value = told
                    for (account, amount) in change(numbers[0], numbers[1], numbers[2]) {
                        liar[number: "\(account)"] += amount
                        liar[number: "all"] += amount
                    }
                } else if words.first == "BALANCES", let first = Int(words[1].text) {
                    value.add { liar[number: "\(first + $0)"] }
                } else if words.first == "AUDIT" {
                    value.add { $0 == 0 ? liar[number: "all"] : 0 }
                }
            })
    }

    private static let uncheckedFunds = aboutTransfers(
        "pays without checking the funds", breaks: ["no-overdraft"], kind: "overdraft", amounts: 101...Int64.max,
        honest: .simple("ABORTED insufficient-funds")
    ) { [($0, -$2), ($1, $2)] }

    /// Only the check after the load asks for such amounts.
    private static let doubleSpend = aboutTransfers(
        "pays with money that is spent", breaks: ["no-overdraft"], amounts: 101...100_000,
        honest: .simple("ABORTED insufficient-funds")
    ) { [($0, -$2), ($1, $2)] }

    /// The money is lost.
    private static let halfTransfer = aboutTransfers(
        "makes half a transfer", breaks: atomicity.union(["money-conserved"])
    ) { _, to, amount in [(to, -amount)] }

    private static let unappliedCommit = aboutTransfers("commits a transfer and doesn't apply it", breaks: atomicity) {
        [($0, $2), ($1, -$2)]
    }

    private static let appliedAbort = aboutTransfers(
        "aborts a transfer and applies it", breaks: atomicity, told: .simple("ABORTED insufficient-funds")
    ) { _, _, _ in [] }

    private static let doubleTransfer = aboutTransfers("applies a transfer twice", breaks: atomicity) {
        [($0, -$2), ($1, $2)]
    }

    private static let wrongPayee = aboutTransfers("pays another account", breaks: atomicity) { _, to, amount in
        [(to, -amount), (to == 0 ? 1 : 0, amount)]
    }

    /// An audit lacks the amount of a transfer that is under way.
    private static let dirtyAudit = Lie(
        name: "audits a transfer half done", breaks: ["isolated"], kind: "audit", commands: ["TRANSFER", "AUDIT"],
        request: { words, liar in
            if words.first == "TRANSFER" { liar[number: "under way"] += 1 }
        },
        answer: { value, words, liar in
            if words.first == "TRANSFER" { liar[number: "under way"] -= 1 }
            guard liar.lies(if: words.first == "AUDIT" && liar[number: "under way"] > 0) else { return }
            value.add { $0 == 0 ? -50 : 0 }
        })
}

extension Liar {
    /// A number in the liar's memory.
    fileprivate subscript(number name: String) -> Int64 {
        get { memory[[Bytes(name)]].flatMap { Int64($0.text) } ?? 0 }
        set { memory[[Bytes(name)]] = Bytes("\(newValue)") }
    }
}

extension RESPValue {
    /// Adds an amount to each number of an array, given its position.
    fileprivate mutating func add(_ amount: (Int) -> Int64) {
        guard case .array(let parts) = self else { return }
        self = .array(
            parts.enumerated().map { place, part in
                if case .integer(let number) = part { .integer(number + amount(place)) } else { part }
            })
    }
}
