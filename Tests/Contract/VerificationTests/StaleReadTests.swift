import Testing
import Tier
import Verification
import Workload

@Suite("Sequential consistency of a store with one log and replicas that lag")
struct StaleReadTests {
    struct Store: Sendable {
        let keys: Int
        /// How long a replica stalls now and then. An operation takes about 20.
        let lag: UInt64
        var operations = 4_000

        /// Sixteen clients read from three replicas, and never before the last write that they have seen.
        func history(seed: UInt64) -> [KeyValueOperation] {
            var random = SeededGenerator(seed: seed)
            var log: [(time: UInt64, key: Int, value: UInt64)] = []
            var clients = (0..<16).map { _ in (sent: UInt64(0), served: 1 + random.below(UInt64(20)), seen: 0) }
            var stalls: [UInt64] = [0, 0, 0]
            var history: [KeyValueOperation] = []
            while history.count < operations,
                let client = clients.indices.min(by: { clients[$0].served < clients[$1].served })
            {
                let (sent, now, _) = clients[client]
                let key = random.below(keys)
                let end = now + 1 + random.below(UInt64(20))
                var operation = KeyValueOperation(
                    .get, key: UInt32(key), client: UInt16(client), argument: 0, result: 0, outcome: .ok,
                    invokedNanoseconds: sent, returnedNanoseconds: end)
                if random.chance(0.005) { stalls[client % 3] = now }
                if random.chance(0.5) {
                    log.append((now, key, UInt64(log.count + 1_000)))
                    clients[client].seen = log.count
                    operation.kind = .put
                    operation.argument = log[log.count - 1].value
                } else {
                    let applied = now < stalls[client % 3] + lag ? stalls[client % 3] : now - min(now, 3)
                    clients[client].seen = max(clients[client].seen, (log.lastIndex { $0.time <= applied } ?? -1) + 1)
                    operation.result =
                        log[..<clients[client].seen].last { $0.key == key }?.value ?? ValueIdentity.absent
                }
                history.append(operation)
                clients[client].sent = end + 1
                clients[client].served = end + 2 + random.below(UInt64(20))
            }
            return history
        }
    }

    private static let stores = [Store(keys: 1_000, lag: 300), Store(keys: 100, lag: 3_000), Store(keys: 16, lag: 300)]

    @Test("its history isn't linearizable, and is proved sequentially consistent", .slow, arguments: stores, 1...2)
    func honest(store: Store, seed: Int) {
        let history = store.history(seed: UInt64(seed))
        let budget = ConsistencyChecker.Budget(time: .seconds(60))
        #expect(ConsistencyChecker.check(history: history, model: .linearizable, budget: budget).isViolated)
        #expect(ConsistencyChecker.check(history: history, model: .sequential, budget: budget).isCorrect)
    }
}
