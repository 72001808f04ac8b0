import Banking
import Testing

@Suite("A bank's writes before a loss of power")
struct BankWriteTests {
    @Test("only a transfer that may commit needs a sync")
    func writes() {
        let operations: [BankOperation] = [
            .transfer(id: 1, from: 0, to: 1, amount: 5), .transfer(id: 2, from: 0, to: 1, amount: 1 << 32), .audit,
            .balances(first: 0, count: 1), .open(first: 0, count: 1, balance: 1),
        ]
        #expect(operations.map(\.writes) == [true, false, false, false, false])
    }
}
