import Deployments
import Glibc
import LoopbackRuntime
import Measurement
import ProtocolKit
import Records

/// The further adapters of the users that test a lock's leases. See ``HolderShifts``.
///
/// An adapter may not be able to run twice for one node, so their end is no trouble. The usual ones then stand in.
final class HolderAdapters: @unchecked Sendable {  // only the trial's thread uses the processes
    /// How long the other spares may take once one is ready. That of a dead node may never be.
    private static let graceNanoseconds = UInt64.seconds(1)

    private let shifts: HolderShifts
    private let network: MessageNetwork
    private let startGroup: (_ place: Int) throws -> ProcessGroup
    /// The places of all shifts, and those of the spares.
    private let ofShifts: Range<Int>
    private let ofSpares: Range<Int>
    /// The ones among them that take new requests.
    private let activeShift = Guarded(0..<0)
    private let readySpares = Guarded<[Int]>([])
    private var groups: [Int: ProcessGroup] = [:]

    init(
        _ shifts: HolderShifts, firstPlace: Int, on network: MessageNetwork,
        start: @escaping (_ place: Int) throws -> ProcessGroup
    ) {
        self.shifts = shifts
        self.network = network
        startGroup = start
        ofShifts = firstPlace..<firstPlace + shifts.adapters
        ofSpares = ofShifts.upperBound..<firstPlace + shifts.allAdapters
    }

    /// Starts all shifts or none.
    func start(within patience: Patience) {
        for place in ofShifts { groups[place] = try? startGroup(place) }
        while ofShifts.contains(where: isStarting), !patience.isOver { Pause.milliseconds(10) }
        guard ofShifts.allSatisfy(network.isReady) else { return end() }
        activeShift.set(ofShifts.prefix(shifts.width))
    }

    func end() { groups = [:] }

    /// The place of the adapter for a user's next lock; nil if there is none for it.
    func place(of tester: LeaseTester, client: Int) -> Int? {
        switch tester {
        case .abandoning:
            let places = activeShift.value
            return places.isEmpty ? nil : places.lowerBound + client % places.count
        // A race needs two processes.
        case .racing(let user) where shifts.spares == 1 && user.isMultiple(of: 2): return nil
        case .racing(let user), .busy(let user):
            let places = readySpares.value
            return places.isEmpty ? nil : places[user % places.count]
        }
    }

    /// Returns false if the adapters that it needs have failed to start.
    func set(_ state: HolderState, within patience: Patience) -> Bool {
        guard ofShifts.isEmpty || !activeShift.value.isEmpty else { return false }
        switch state {
        case .relieved: relieve()
        case .allStopped: send(shifts.areKilled ? SIGKILL : SIGSTOP, to: ofShifts)
        case .resumed: send(SIGCONT, to: ofShifts.lowerBound..<ofSpares.upperBound)
        case .sparesStarted: return startSpares(within: patience)
        case .sparesStopped: send(SIGSTOP, to: ofSpares)
        case .sparesKilled: killSpares()
        }
        return true
    }

    private func relieve() {
        let active = activeShift.value
        let next = ofShifts[active.upperBound...].prefix(shifts.width)
        guard !next.isEmpty else { return }
        activeShift.set(next)
        send(SIGSTOP, to: active)
    }

    private func startSpares(within patience: Patience) -> Bool {
        for place in ofSpares { groups[place] = try? startGroup(place) }
        var grace: Patience?
        while ofSpares.contains(where: isStarting), !patience.isOver, grace?.isOver != true {
            if grace == nil, ofSpares.contains(where: network.isReady) {
                grace = Patience(nanoseconds: Self.graceNanoseconds) { false }
            }
            Pause.milliseconds(10)
        }
        readySpares.set(ofSpares.filter { groups[$0] != nil && network.isReady($0) })
        return !readySpares.value.isEmpty
    }

    private func killSpares() {
        send(SIGKILL, to: ofSpares)
        for place in ofSpares { groups[place] = nil }
    }

    private func send(_ signal: Int32, to places: Range<Int>) {
        for place in places { groups[place]?.send(signal) }
    }

    private func isStarting(_ place: Int) -> Bool {
        guard let group = groups[place], group.status == nil else { return false }
        return !network.isReady(place) && !network.isExpelled(place)
    }
}
