import Testing
import Tier
import Verification

@Suite("Sequential consistency of a store with one log and replicas that lag")
struct StaleReadTests {
    private static let stores = [
        LaggingStore(keys: 1_000, lag: 300), LaggingStore(keys: 100, lag: 3_000), LaggingStore(keys: 16, lag: 300),
        LaggingStore(keys: 4, lag: 3_000), LaggingStore(keys: 16, lag: 3_000, casShare: 0.3, unansweredShare: 0.02),
        LaggingStore(keys: 200, lag: 300, casShare: 0.3, unansweredShare: 0.02),
    ]

    @Test("its history isn't linearizable, and is proved sequentially consistent", .slow, arguments: stores, 1...2)
    func honest(store: LaggingStore, seed: Int) {
        let history = store.history(seed: UInt64(seed))
        let budget = ConsistencyChecker.Budget(time: .seconds(60))
        #expect(ConsistencyChecker.check(history: history, model: .linearizable, budget: budget).isViolated)
        #expect(ConsistencyChecker.check(history: history, model: .sequential, budget: budget).isCorrect)
    }

    @Test("puts that were sent again after a timeout don't prevent the proof", .slow)
    func retriedPuts() {
        var history = LaggingStore(keys: 200, lag: 300).history(seed: 1)
        for var put in history.prefix(400) where put.kind == .put {
            put.outcome = .indeterminate
            put.returnedNanoseconds = KeyValueOperation.never
            history.append(put)
        }
        let budget = ConsistencyChecker.Budget(time: .seconds(60))
        #expect(ConsistencyChecker.check(history: history, model: .sequential, budget: budget).isCorrect)
    }

    @Test("a hot key with writes in doubt is proved to keep the session guarantees", .slow)
    func session() {
        let history = LaggingStore(keys: 4, lag: 300, casShare: 0.3, unansweredShare: 0.02).history(seed: 1)
        let budget = ConsistencyChecker.Budget(time: .seconds(240))
        #expect(ConsistencyChecker.check(history: history, model: .session, budget: budget).isCorrect)
    }
}
