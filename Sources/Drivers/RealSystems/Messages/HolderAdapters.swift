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
    /// How long a hold may take to meet a call of any spare, and then of the others.
    private static let strikeNanoseconds = (any: UInt64.seconds(2), others: UInt64.milliseconds(100))
    /// How long a library may wait before it repeats a request, and how long it may go on.
    private static let retryNanoseconds = (gap: UInt64.milliseconds(1_200), all: UInt64.seconds(15))
    /// Libraries differ in how soon they send a request.
    private static let nudges: [UInt64] = [100, 200, 400, 700, 1_200, 2_500].map(UInt64.microseconds)

    private let shifts: HolderShifts
    private let network: MessageNetwork
    private let startGroup: (_ place: Int, CallFilter?) throws -> ProcessGroup
    private let filterOfShifts: CallFilter?
    /// Nil unless the spares' requests can be held.
    private let filterOfSpares: CallFilter?
    private let requestHold = RequestHold()
    /// The places of all shifts, and those of the spares.
    private let ofShifts: Range<Int>
    private let ofSpares: Range<Int>
    /// The ones among them that take new requests.
    private let activeShift = Guarded(0..<0)
    private let readySpares = Guarded<[Int]>([])
    private let launches = Guarded<[Int: Int]>([:])
    private var groups: [Int: ProcessGroup] = [:]
    private var launchError: (any Error)?
    private var failureOfShifts: DeploymentError?

    /// - Parameter filter: that of all other adapters.
    init(
        _ shifts: HolderShifts, firstPlace: Int, on network: MessageNetwork, filter: CallFilter?, holdsRequests: Bool,
        start: @escaping (_ place: Int, CallFilter?) throws -> ProcessGroup
    ) throws {
        self.shifts = shifts
        self.network = network
        startGroup = start
        filterOfShifts = filter
        filterOfSpares = holdsRequests ? try CallFilter([requestHold] + (filter?.watchers ?? []), loop: nil) : nil
        ofShifts = firstPlace..<firstPlace + shifts.adapters
        ofSpares = ofShifts.upperBound..<firstPlace + shifts.allAdapters
    }

    deinit {
        end()
        filterOfSpares?.stop()
    }

    /// Starts all shifts or none.
    func start(within patience: Patience) {
        launch(ofShifts)
        while ofShifts.contains(where: isStarting), !patience.isOver { Pause.milliseconds(10) }
        if let silent = ofShifts.first(where: { !network.isReady($0) }) {
            failureOfShifts = failure(at: silent)
            return end()
        }
        activeShift.set(ofShifts.prefix(shifts.width))
    }

    func end() { groups = [:] }

    var struckSpares: Int { requestHold.struckAdapters }

    func starts(at place: Int) -> Int { launches.value[place] ?? 0 }

    /// The place of the adapter for a user's next lock; nil if there is none for it.
    func place(of tester: LeaseTester, client: Int) -> Int? {
        switch tester {
        case .abandoning:
            let places = activeShift.value
            return places.isEmpty ? nil : places.lowerBound + client % places.count
        // A race needs two processes.
        case .racing(let user) where shifts.spares == 1 && user.isMultiple(of: 2): return nil
        // An adapter may serve one request at a time, so this user has one of its own.
        case .standingRival(let user): return readySpares.value.first { $0 == ofSpares.upperBound - 1 - user }
        case .racing(let user), .busy(let user), .paused(let user):
            let places = readySpares.value.filter { $0 < ofSpares.upperBound - shifts.standingRivals }
            return places.isEmpty ? nil : places[user % places.count]
        }
    }

    /// Throws if the adapters that it needs have failed to start.
    func set(_ state: HolderState, within patience: Patience) throws {
        if let failureOfShifts { throw failureOfShifts }
        switch state {
        case .relieved: relieve()
        case .allStopped: send(shifts.areKilled ? SIGKILL : SIGSTOP, to: ofShifts)
        case .resumed: resume()
        case .sparesStarted: try startSpares(within: patience)
        case .sparesStopped(let count): send(SIGSTOP, to: readySpares.value.prefix(count))
        case .sparesNudged: nudgeSpares()
        case .requestsHeld(let passes): try holdRequests(passes.map(RequestHold.Lead.passes))
        case .requestsFailing(let counts): try holdRequests(counts.map(RequestHold.Lead.failures))
        case .repliesLost(let counts, let loss): try holdRequests(counts.map { .lostReply(after: $0, loss) })
        case .requestsStruck: try awaitStrikes()
        case .retriesEnded: awaitEndOfRetries(within: patience)
        case .requestsFreed: requestHold.end()
        case .sparesKilled: killSpares()
        }
    }

    private func resume() {
        requestHold.end()
        send(SIGCONT, to: ofShifts.lowerBound..<ofSpares.upperBound)
    }

    private func holdRequests(_ leads: [RequestHold.Lead]) throws {
        guard filterOfSpares != nil else { throw DeploymentError(CallFilter.obstacle ?? "'watch-connections' is off") }
        let adapters = readySpares.value.map(Links.adapter(at:))
        requestHold.begin(Dictionary(uniqueKeysWithValues: zip(adapters, leads)))
    }

    private func awaitStrikes() throws {
        let patience = Patience(nanoseconds: Self.strikeNanoseconds.any) { false }
        while requestHold.struckAdapters == 0, !patience.isOver { Pause.milliseconds(2) }
        let grace = Patience(nanoseconds: Self.strikeNanoseconds.others) { false }
        while requestHold.struckAdapters < readySpares.value.count, !grace.isOver { Pause.milliseconds(2) }
        if requestHold.struckAdapters == 0 { throw DeploymentError("the library made no call that could be struck") }
    }

    private func awaitEndOfRetries(within patience: Patience) {
        let end = MonotonicClock.now() + Self.retryNanoseconds.all
        while !patience.isOver, MonotonicClock.now() < min(end, requestHold.latestFailure + Self.retryNanoseconds.gap) {
            Pause.milliseconds(10)
        }
    }

    private func relieve() {
        let active = activeShift.value
        let next = ofShifts[active.upperBound...].prefix(shifts.width)
        guard !next.isEmpty else { return }
        activeShift.set(next)
        send(SIGSTOP, to: active)
    }

    private func launch(_ places: some Sequence<Int>) {
        for place in places {
            launches.update { $0[place, default: 0] += 1 }
            do {
                let own = ofSpares.contains(place) ? filterOfSpares : nil
                groups[place] = try startGroup(place, own ?? filterOfShifts)
            } catch {
                groups[place] = nil
                launchError = error
            }
        }
    }

    private func failure(at place: Int) -> DeploymentError {
        if groups[place] == nil, let launchError {
            return DeploymentError("a further adapter didn't start: \(launchError)")
        }
        let end = groups[place]?.status.map { "ended \(ProcessGroup.words(of: $0))" }
        return DeploymentError("a further adapter \(end ?? "didn't answer init")")
    }

    private func startSpares(within patience: Patience) throws {
        launch(ofSpares.filter { groups[$0] == nil || groups[$0]?.status != nil })
        var grace: Patience?
        while ofSpares.contains(where: isStarting), !patience.isOver, grace?.isOver != true {
            if grace == nil, ofSpares.contains(where: network.isReady) {
                grace = Patience(nanoseconds: Self.graceNanoseconds) { false }
            }
            Pause.milliseconds(10)
        }
        readySpares.set(ofSpares.filter { groups[$0] != nil && network.isReady($0) })
        if readySpares.value.isEmpty { throw failure(at: ofSpares.lowerBound) }
    }

    private func nudgeSpares() {
        for (place, time) in zip(readySpares.value, Self.nudges) { groups[place]?.run(forNanoseconds: time) }
    }

    private func killSpares() {
        send(SIGKILL, to: ofSpares)
        for place in ofSpares { groups[place] = nil }
    }

    private func send(_ signal: Int32, to places: some Sequence<Int>) {
        for place in places { groups[place]?.send(signal) }
    }

    private func isStarting(_ place: Int) -> Bool {
        guard let group = groups[place], group.status == nil else { return false }
        return !network.isReady(place) && !network.isExpelled(place)
    }
}
