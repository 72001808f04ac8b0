import ProtocolKit
import Testing
import Workload

@testable import Banking
@testable import Commit

@Suite("Bank load")
struct BankSourceTests {
    @Test("the load spares the quiet accounts, and stakes from early and late stay on them", arguments: [32, 64])
    func quietAccounts(keyCount: Int) throws {
        var options = WorkloadOptions(mix: try OperationMix(parsing: "transfer"), keyCount: keyCount, keyPrefix: "a")
        options.quietAccounts = 32..<64
        var source = BankSource(user: 1, users: 2, options: options)
        let accounts = { (operation: BankOperation) -> [UInt32] in
            if case .transfer(_, let from, let to, _, _) = operation { [from, to].sorted() } else { [] }
        }
        #expect((0..<2_000).flatMap { _ in accounts(source.next()) }.max() == 31)
        var latest: [UInt32: Int] = [:]
        for number in 0..<100 {
            let stakes = BankSource.stakedWrites(number, options: options, with: [])
            for account in stakes.flatMap({ accounts($0.write) }) { latest[account] = number }
        }
        #expect(latest.keys.sorted() == Array(32..<63) && Set(latest.values).isSuperset(of: 0..<6))
        #expect(Set(latest.values.map { $0 / 25 }) == [0, 1, 2, 3])
    }

    @Test("transfers touch two participants, with any number of accounts", arguments: [2, 3, 30, 841, 842, 2_000])
    func spread(accounts: Int) throws {
        var options = WorkloadOptions(mix: try OperationMix(parsing: "transfer"), keyCount: accounts)
        options.seed = 3
        var source = BankSource(user: 1, users: 2, options: options)
        var ids: Set<UInt64> = []
        for _ in 0..<2_000 {
            guard case .transfer(let id, let from, let to, 1, let amount) = source.next() else {
                Issue.record("only transfers were asked for")
                return
            }
            #expect(ids.insert(id).inserted)
            #expect(Int(from) < accounts && Int(to) < accounts && (1...100).contains(amount))
            for participants in 2...8 {
                let sharding = Sharding(participants: participants)
                #expect(sharding.participant(of: from) != sharding.participant(of: to))
            }
        }
    }

    @Test("the mix decides how many audits there are")
    func mix() throws {
        let options = WorkloadOptions(mix: try OperationMix(parsing: "transfer=1,audit=1"), keyCount: 10)
        var source = BankSource(user: 0, users: 1, options: options)
        let audits = (0..<1_000).filter { _ in source.next() == .audit }.count
        #expect((400...600).contains(audits))
    }

    @Test("no account both pays and receives overdrafts, which a saga could fund with each other")
    func overdrafts() throws {
        let options = WorkloadOptions(mix: try OperationMix(parsing: "overdraft"), keyCount: 2_001)
        var source = BankSource(user: 0, users: 1, options: options)
        for case .transfer(_, let from, let to, _, _) in (0..<2_000).map({ _ in source.next() }) {
            #expect(from % 2 == 0 && to % 2 == 1 && to < 2_001)
        }
    }

    @Test("the epilogue reads every account once")
    func epilogue() throws {
        let options = WorkloadOptions(mix: try OperationMix(parsing: "transfer"), keyCount: 2_500)
        var read: [UInt32] = []
        for case .balances(let first, let count) in BankSource.epilogue(options: options) {
            read += Array(first..<first + count)
        }
        #expect(read == Array(0..<2_500))
    }
}
