import Verification
import Workload

/// A store with one log. Its clients read from three replicas, and never before the last write that they have seen.
struct LaggingStore: Sendable {
    let keys: Int
    /// How long a replica stalls now and then. An operation takes about 20.
    let lag: UInt64
    /// The share of the writes that are a compare-and-set. A replica may refuse one from its own copy.
    var casShare = 0.0
    /// The share of the writes that get no answer. Half of those take effect.
    var unansweredShare = 0.0
    var operations = 4_000

    private struct Client {
        var sent = UInt64(0)
        var served: UInt64
        /// The length of the log that it has seen.
        var seen = 0
        var values: [UInt32: UInt64] = [:]
    }

    private typealias Entry = (time: UInt64, key: UInt32, value: UInt64)

    func history(seed: UInt64) -> [KeyValueOperation] {
        var random = SeededGenerator(seed: seed)
        var log: [Entry] = []
        var clients = (0..<16).map { _ in Client(served: 1 + random.below(UInt64(20))) }
        var stalls: [UInt64] = [0, 0, 0]
        var history: [KeyValueOperation] = []
        while history.count < operations,
            let client = clients.indices.min(by: { clients[$0].served < clients[$1].served })
        {
            let now = clients[client].served
            let end = now + 1 + random.below(UInt64(20))
            var operation = KeyValueOperation(
                .get, key: UInt32(random.below(keys)), client: UInt16(client), outcome: .ok,
                invokedNanoseconds: clients[client].sent, returnedNanoseconds: end)
            if random.chance(0.005) { stalls[client % 3] = now }
            let applied = now < stalls[client % 3] + lag ? stalls[client % 3] : now - min(now, 3)
            clients[client].seen = max(clients[client].seen, (log.lastIndex { $0.time <= applied } ?? -1) + 1)
            if random.chance(0.5) {
                operation.argument = UInt64(history.count + 1_000)
                write(&operation, by: &clients[client], to: &log, &random)
            } else {
                operation.result = value(of: operation.key, in: log[..<clients[client].seen])
                clients[client].values[operation.key] = operation.result
            }
            history.append(operation)
            clients[client].sent = end + 1
            clients[client].served = end + 2 + random.below(UInt64(20))
        }
        return history
    }

    private func write(
        _ operation: inout KeyValueOperation, by client: inout Client, to log: inout [Entry],
        _ random: inout SeededGenerator
    ) {
        let key = operation.key
        operation.kind = random.chance(casShare) ? .compareAndSet : .put
        if operation.kind == .compareAndSet {
            operation.result = client.values.removeValue(forKey: key) ?? ValueIdentity.absent
            if value(of: key, in: log[..<client.seen]) == operation.result { client.seen = log.count }
            guard value(of: key, in: log[..<client.seen]) == operation.result else {
                operation.outcome = .mismatch
                return
            }
        }
        let isAnswered = !random.chance(unansweredShare)
        if isAnswered || random.chance(0.5) { log.append((client.served, key, operation.argument)) }
        if isAnswered {
            client.seen = log.count
            client.values[key] = operation.argument
        } else {
            operation.outcome = .indeterminate
            operation.returnedNanoseconds = KeyValueOperation.never
        }
    }

    private func value(of key: UInt32, in log: ArraySlice<Entry>) -> UInt64 {
        log.last { $0.key == key }?.value ?? ValueIdentity.absent
    }
}
