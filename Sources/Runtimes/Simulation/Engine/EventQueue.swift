import ProtocolKit

/// The kind of an event in the queue; each case says what `target` and `payload` mean.
enum EventKind: UInt8 {
    /// Node `target` starts.
    case start
    /// A message in slot `payload` arrives at node `target`.
    case message
    /// Timer `payload` of node `target`.
    case nodeTimer
    /// Node `target` handles its inbox.
    case pass
    /// The sync of node `target` is done; `payload` is the incarnation's low bits.
    case synced
    /// Node `target` is told that everything up to its last ticket is synced, which is a lie.
    case lie
    /// A snapshot read in slot `payload` of node `target` is done.
    case snapshotRead
    /// Nodes `target` and `payload` try to connect.
    case connect
    /// Node `target` notices that the link to node `payload` is down.
    case linkDown
    /// Messages that were held up in the direction `payload` arrive.
    case unstall
    /// A request in slot `payload` arrives.
    case request
    /// A response in slot `payload` arrives.
    case response
    /// Client connection `payload` is being made.
    case clientConnect
    /// The client of connection `payload` notices its end.
    case clientDown
    /// The node of connection `payload` notices its end.
    case clientGone
    /// Timer `payload` of client `target`.
    case clientTimer
    /// User `payload` starts its next operation.
    case user
    /// A random fault of kind `payload` is injected.
    case strike
    /// The scheduled fault `payload` happens.
    case fault
    /// Node `target`, still in the incarnation with the low bits `payload`, crashes in its sync.
    case crash
    /// The replicas are compared.
    case settle
    /// The time for phase `payload` is up.
    case phaseEnd
    /// Client `target` restarts.
    case clientStart
    /// The load of a measured run has something to do.
    case wake
    /// Node `target`, whose capacity is limited, has served the request in slot `payload`.
    case served
}

/// One event: 24 bytes, ordered by time and then by the order of scheduling.
struct Event: Comparable {
    var time: UInt64
    var sequence: UInt64
    var payload: UInt32
    var target: UInt16
    var kind: EventKind

    @inline(__always)
    static func < (left: Event, right: Event) -> Bool {
        // One wide comparison needs no branch.
        UInt128(left.time) << 64 | UInt128(left.sequence) < UInt128(right.time) << 64 | UInt128(right.sequence)
    }
}

struct EventQueue {
    private var heap = Heap<Event>()
    private var nextSequence = UInt64(0)
    /// Whether the heap's first event has been handed out. Most events cause another that is due soon, and that one
    /// takes its place in few steps.
    private var isFirstTaken = false

    var isEmpty: Bool { heap.elements.count == (isFirstTaken ? 1 : 0) }

    mutating func push(_ kind: EventKind, at time: UInt64, target: Int, payload: UInt32) {
        let target = UInt16(truncatingIfNeeded: target)
        let event = Event(time: time, sequence: nextSequence, payload: payload, target: target, kind: kind)
        if isFirstTaken { heap.replaceFirst(by: event) } else { heap.insert(event) }
        (nextSequence, isFirstTaken) = (nextSequence &+ 1, false)
    }

    /// Takes the next event out, or nil when there is none.
    mutating func pop() -> Event? {
        if isFirstTaken { _ = heap.popFirst() }
        isFirstTaken = !heap.elements.isEmpty
        return heap.elements.first
    }
}

/// Stores values in numbered slots that are reused.
struct Slab<Element>: ~Copyable {
    private var elements = OwnedArray<Element?>()
    private var free = OwnedArray<UInt32>()

    @inline(__always)
    mutating func insert(_ element: consuming Element) -> UInt32 {
        if let slot = free.popLast() {
            // The slot holds nil, which needn't be destroyed.
            elements.address(of: Int(slot)).initialize(to: consume element)
            return slot
        }
        elements.append(consume element)
        return UInt32(elements.count - 1)
    }

    /// An element that was inserted and not yet taken out.
    subscript(slot: UInt32) -> Element {
        guard let element = elements[Int(slot)] else { preconditionFailure("slot \(slot) is empty") }
        return element
    }

    /// Removes and returns the element in an occupied slot.
    @inline(__always)
    mutating func take(_ slot: UInt32) -> Element {
        free.append(slot)
        guard let element = elements[Int(slot)].take() else { preconditionFailure("slot \(slot) is empty") }
        return element
    }
}
