import Workload

@testable import Locks

/// The cost of an entry with its release.
struct EntryCost: Equatable {
    var messages: Int
    /// How long the node waited, in message delays.
    var delays: Int

    init(_ messages: Int, _ delays: Int) {
        self.messages = messages
        self.delays = delays
    }
}

/// Nodes that run an algorithm for one lock, on reliable FIFO links. It counts messages and time; a message takes one
/// unit of time, or more if `random` is given.
struct EntryBench<Algorithm: MutualExclusion> {
    private struct Flight {
        var arrival: Int
        var message: Algorithm.Message
        var sender: Timestamp
        var receiver: Int
    }

    private(set) var nodes: [Algorithm]
    private var clocks: [UInt64]
    /// Messages on their way, in the order of sending.
    private var flights: [Flight] = []
    private(set) var now = 0
    private(set) var messages = 0
    /// The nodes in the critical section.
    private(set) var inside: [Int] = []
    /// Every entry: which node, and when.
    private(set) var entries: [(site: Int, time: Int)] = []
    var random: SeededGenerator?

    init(_ sites: Int, _ make: (Int) -> Algorithm) {
        nodes = (0..<sites).map(make)
        clocks = Array(repeating: 0, count: sites)
    }

    mutating func request(_ site: Int) { perform(site) { $0.request(&$1) } }

    mutating func release(_ site: Int) {
        inside.removeAll { $0 == site }
        perform(site) { $0.release(&$1) }
    }

    private mutating func perform(_ site: Int, _ event: (inout Algorithm, inout Moves<Algorithm.Message>) -> Void) {
        clocks[site] += 1
        var moves = Moves<Algorithm.Message>(site: site, sites: nodes.count)
        moves.begin(at: clocks[site])
        event(&nodes[site], &moves)
        for (message, receiver) in moves.messages {
            messages += 1
            let former = flights.last { $0.sender.site == site && $0.receiver == receiver }?.arrival ?? 0
            let delay = 1 + (random?.below(10) ?? 0)
            flights.append(
                Flight(arrival: max(former, now + delay), message: message, sender: moves.now, receiver: receiver))
        }
        if moves.hasEntered {
            inside.append(site)
            entries.append((site, now))
        }
    }

    /// Delivers the next message.
    ///
    /// - Returns: whether there was one.
    mutating func deliver() -> Bool {
        guard let first = flights.map(\.arrival).min(), let place = flights.firstIndex(where: { $0.arrival == first })
        else { return false }
        let flight = flights.remove(at: place)
        now = max(now, first)
        clocks[flight.receiver] = max(clocks[flight.receiver], flight.sender.time)
        perform(flight.receiver) { $0.receive(flight.message, from: flight.sender, &$1) }
        return true
    }

    /// Delivers everything.
    mutating func rest() { while deliver() {} }

    /// Lets a node enter and leave, and delivers all messages.
    mutating func visit(_ site: Int) -> EntryCost {
        let (before, start) = (messages, now)
        request(site)
        rest()
        let delays = (entries.last?.time ?? .max) - start
        release(site)
        rest()
        return EntryCost(messages - before, delays)
    }

    /// The time from the release of one node to the entry of another that has waited.
    mutating func handOver(from one: Int, to other: Int) -> Int {
        request(one)
        rest()
        request(other)
        rest()
        let released = now
        release(one)
        rest()
        defer {
            release(other)
            rest()
        }
        return (entries.last?.time ?? .max) - released
    }
}
