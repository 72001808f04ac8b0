import ByteCoding
import ProtocolKit

/// Lamport's algorithm. Every node keeps the queue of all requests, in the order of their timestamps.
///
///     the node that wants to enter       each other node
///       ├── REQUEST ──────────────────────▶│ puts the request in its queue
///       │◀── ACKNOWLEDGEMENT ──────────────┤
///       │ enters once its request is first, and each other node has sent something later
///       ├── RELEASE ──────────────────────▶│ takes the request out of its queue
///
/// Source: Lamport, "Time, Clocks, and the Ordering of Events in a Distributed System", CACM 21(7), 1978, the five
/// rules on page 561. A node has one request at a time, so its place in the queue is the time of its request.
///
/// An entry costs 3(N − 1) messages and, without contention, two message delays. The next node enters one delay after a
/// release. The order of entries is that of the requests' timestamps.
public struct Lamport: MutualExclusion {
    /// Messages between nodes.
    public enum Message: UInt8, WireCase, Sendable {
        /// The sender wants to enter (rule 1).
        case request
        /// The sender has queued the receiver's request (rule 2).
        case acknowledgement
        /// The sender has left (rule 3).
        case release
    }

    private let site: Int
    private let fault: LamportFault?
    /// The request queue, as the timestamp of each node's request; 0 for none.
    private var requests: [UInt64]
    /// When the last message of each node was sent.
    private var heard: [UInt64]
    private var isWaiting = false

    init(site: Int, sites: Int, fault: LamportFault?) {
        self.site = site
        self.fault = fault
        requests = Array(repeating: 0, count: sites)
        heard = requests
    }

    /// Rule 1: broadcasts the request and queues it locally.
    public mutating func request(_ moves: inout Moves<Message>) {
        requests[site] = moves.now.time
        isWaiting = true
        moves.sendToOthers(.request)
        enterIfFirst(&moves)
    }

    /// Rule 3: removes the request from the local queue and broadcasts a release.
    public mutating func release(_ moves: inout Moves<Message>) {
        requests[site] = 0
        moves.sendToOthers(.release)
    }

    /// Rules 2 and 4.
    public mutating func receive(_ message: Message, from sender: Timestamp, _ moves: inout Moves<Message>) {
        heard[sender.site] = sender.time
        switch message {
        case .request:
            requests[sender.site] = fault == .queueByArrival ? moves.now.time : sender.time
            moves.send(.acknowledgement, to: sender.site)
        case .acknowledgement: break
        case .release: requests[sender.site] = 0
        }
        enterIfFirst(&moves)
    }

    /// Rule 5: enters if this node's request is first in the queue and no earlier one can still be in flight.
    private mutating func enterIfFirst(_ moves: inout Moves<Message>) {
        guard isWaiting else { return }
        let own = Timestamp(time: requests[site], site: site)
        for other in requests.indices where other != site {
            let isBehind = requests[other] == 0 || own < Timestamp(time: requests[other], site: other)
            let isHeard = fault == .enterUnheard || own < Timestamp(time: heard[other], site: other)
            guard isBehind, isHeard else { return }
        }
        isWaiting = false
        moves.enter()
    }
}

/// Planted faults, for tests of the checkers.
enum LamportFault: String, PlantedFault {
    case enterUnheard =
        "enter-unheard: a node enters only once every other one has sent something later than its request (rule 5)"
    case queueByArrival = "queue-by-arrival: the queue is in the order of timestamps, not of arrival"
    case frozenClock = "frozen-clock: a node's clock advances to the timestamp of each message (rule IR2)"
}
