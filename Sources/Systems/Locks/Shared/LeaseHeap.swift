import ProtocolKit

/// The active leases, in an indexed binary heap ordered by expiry. A lease is removed as soon as its lock is released,
/// so the heap never outgrows the number of holds.
package struct LeaseHeap: Sendable {
    private var items: [(end: UInt64, claim: Int32)] = []
    /// Each claim's index in the heap; -1 for a claim without a lease.
    private var places = GrowingArray(of: Int32(-1))
    /// The deadline of the lease timer; nil once it has fired.
    var armedEnd: UInt64?

    package init() {}

    /// The end of the lease that ends first, by the owner's clock.
    package var earliestEnd: UInt64? { items.first?.end }

    /// The claim whose lease ends first.
    package var earliestClaim: Int32? { items.first?.claim }

    package var count: Int { items.count }

    /// Sets the timer to the earliest expiry, unless it will fire sooner anyway. A timely release therefore needs no
    /// timer operation.
    mutating func arm<Node: ProtocolNode>(_ timer: TimerID, _ effects: inout Effects<Node>) {
        guard let end = earliestEnd, armedEnd.map({ end < $0 }) ?? true else { return }
        armedEnd = end
        effects.setTimer(timer, at: end)
    }

    /// When a claim's lease ends; nil if it has none.
    package func end(of claim: Int32) -> UInt64? {
        let place = Int(places[Int(claim)])
        return place < 0 ? nil : items[place].end
    }

    /// Adds a claim's lease. - Complexity: O(log n).
    package mutating func insert(_ claim: Int32, end: UInt64) {
        assert(places[Int(claim)] < 0, "a claim has one lease")
        items.append((end, claim))
        siftUp(items.count - 1)
    }

    /// Removes a claim's lease, if it has one. - Complexity: O(log n).
    package mutating func remove(_ claim: Int32) {
        let hole = Int(places[Int(claim)])
        guard hole >= 0 else { return }
        places[Int(claim)] = -1
        let last = items.removeLast()
        guard hole < items.count else { return }
        items[hole] = last
        places[Int(last.claim)] = Int32(hole)
        siftUp(hole)
        siftDown(Int(places[Int(last.claim)]))
    }

    private mutating func siftUp(_ start: Int) {
        var place = start
        let item = items[place]
        while place > 0, items[(place - 1) / 2].end > item.end {
            move(from: (place - 1) / 2, to: place)
            place = (place - 1) / 2
        }
        items[place] = item
        places[Int(item.claim)] = Int32(place)
    }

    private mutating func siftDown(_ start: Int) {
        var place = start
        let item = items[place]
        while true {
            var child = 2 * place + 1
            guard child < items.count else { break }
            if child + 1 < items.count, items[child + 1].end < items[child].end { child += 1 }
            guard items[child].end < item.end else { break }
            move(from: child, to: place)
            place = child
        }
        items[place] = item
        places[Int(item.claim)] = Int32(place)
    }

    private mutating func move(from source: Int, to target: Int) {
        items[target] = items[source]
        places[Int(items[target].claim)] = Int32(target)
    }
}
