import Foundation
import LoopbackRuntime
import Measurement
import ProtocolKit
import Workload

/// The part of a load that knows its service: the driver, the operations that users draw, and the judge of the history.
final class ServiceSession<ProvidedService: Service>: LoadSession, @unchecked Sendable {
    typealias Invoke = (_ client: Int, OperationID, consuming ProvidedService.Operation, _ now: UInt64) -> Void

    /// A user's state that only this service needs.
    private struct Work {
        var source: ProvidedService.Source
        /// The note on the running operation; nil without one.
        var note: ProvidedService.Note?
        /// The operation that must follow the last one and isn't due yet.
        var followUp: ProvidedService.Operation?
        /// The last operation, in a load that keeps them.
        var kept: (operation: ProvidedService.Operation, note: ProvidedService.Note)?
    }

    /// An operation that has ended, until the history that generators share is locked for it.
    private struct Ended {
        var client: Int
        var user: Int
        var note: ProvidedService.Note
        var completion: Completion<ProvidedService.Result>
        var sent: UInt64
        var received: UInt64
    }

    /// If these were arguments, the optimiser would copy the initialiser for each driver.
    private struct ErasedDriver {
        let driver: any Driver
        let invoke: Invoke
    }

    private let driver: any Driver
    /// The driver's own method. A call through the protocol wouldn't be specialised.
    private let invoke: Invoke
    private var work: ContiguousArray<Work> = []
    private let judged: ServiceHistory<ProvidedService.Judge>
    private var unrecorded: ContiguousArray<Ended> = []
    private var droppedSource: ProvidedService.Source?
    private var scripted: [ProvidedService.Operation] = []
    private var removals: [Removals<ProvidedService.Operation>] = []

    /// Only this is compiled for each driver. The rest is compiled for each service.
    @inline(never)
    static func make<SystemDriver: Driver>(
        _ driver: SystemDriver, promise: ProvidedService.Promise, _ seat: LoadSeat, loop: EventLoop
    ) -> LoadSession
    where SystemDriver.Operation == ProvidedService.Operation, SystemDriver.Result == ProvidedService.Result {
        let erased = ErasedDriver(driver: driver) { driver.invoke($0, $1, $2, at: $3) }
        let session = ServiceSession(erased, promise: promise, seat, loop: loop)
        // The session owns the driver, and this is called for every operation.
        driver.onComplete = { [unowned(unsafe) session] in session.ended(client: $0, $1, $2, at: $3) }
        return session
    }

    /// Call only on the loop's queue.
    @inline(never)
    private init(_ erased: ErasedDriver, promise: ProvidedService.Promise, _ seat: LoadSeat, loop: EventLoop) {
        let plan = seat.plan
        (driver, invoke) = (erased.driver, erased.invoke)
        judged =
            seat.history as? ServiceHistory
            ?? ServiceHistory(
                plan.isJudged ? ProvidedService.Judge(options: plan.workload, promise: promise) : nil,
                judgesParts: seat.recording == .packed)
        super.init(
            seat, history: judged, kinds: ProvidedService.kinds, followUpKinds: ProvidedService.followUpKinds,
            loop: loop)
        flushHistory = { [unowned(unsafe) self] in flush() }
        startNext = { [unowned(unsafe) self] in sendNext($0, intended: $1, at: $2) }
        startFollowUp = { [unowned(unsafe) self] in sendFollowUp($0, intended: $1, at: $2) }
        drawKind = { [unowned(unsafe) self] in drawnKind() }
        work = ContiguousArray(
            users.map { user in
                Work(
                    source: ProvidedService.Source(
                        user: user.number, users: allUsers, options: plan.load(ofClient: firstClient + user.client))
                )
            })
        if recording == .shared { loop.onPassEnd { [unowned(unsafe) self] in flush() } }
        loop.onTimer(next: { [unowned self] in nextDeadline }) { [unowned self] _ in pump() }
    }

    // MARK: Operations

    private func sendNext(_ user: Int, intended: UInt64, at now: UInt64) {
        let (operation, note) = work[user].source.nextNoted()
        start(user, operation, note, intended: intended, at: now)
    }

    private func sendFollowUp(_ user: Int, intended: UInt64, at now: UInt64) {
        guard let operation = work[user].followUp.take() else { return }
        start(user, operation, ProvidedService.note(of: operation), intended: intended, at: now)
    }

    private func start(
        _ user: Int, _ operation: consuming ProvidedService.Operation, _ note: ProvidedService.Note, intended: UInt64,
        at now: UInt64
    ) {
        let kind = ProvidedService.kind(of: operation)
        guard !keepsOperations else {
            work[user].kept = (consume operation, note)
            return beginAttempts(user, kind: kind, intended: intended, at: now)
        }
        noteStart(user, kind: kind, intended: intended, at: now)
        work[user].note = note
        invoke(users[user].client, OperationID(UInt64(user)), consume operation, now)
    }

    @inline(never)
    private func ended(
        client: Int, _ id: OperationID, _ completion: Completion<ProvidedService.Result>, at received: UInt64
    ) {
        let user = Int(truncatingIfNeeded: id.rawValue)
        guard user < work.count else { return otherEnded(id, completion, at: received) }
        guard let note = work[user].note.take() else { return }
        var ending = completion.ending
        if case .answered(let result) = completion, ProvidedService.isDeclined(result) { ending = .declined }
        let fate = keepsOperations ? fate(of: user, ending, at: received) : .last
        if case .again = fate { return }
        record(
            client: users[user].client, user: users[user].number, note, completion, sent: users[user].sent, received)
        if case .spent = fate { return dismiss(user, at: received) }
        noteEnd(user, ending, at: received)
        guard let (next, delay) = work[user].source.followUp(note, completion) else {
            longHolds.roundTrip = received &- users[user].sent
            guard goesOnAtOnce() else { return freed(user, at: received) }
            return sendNext(user, intended: received, at: received)
        }
        if delay == 0 {
            start(user, next, ProvidedService.note(of: next), intended: received, at: received)
        } else {
            work[user].followUp = next
            let isLong = received < longHolds.end && (!isBacklogged || longHolds.first != nil)
            let hold = isLong ? longHolds.hold(atLeast: delay, lease: plan.workload.leaseNanoseconds) : delay
            wait(user, isFollowUp: true, until: received + hold)
        }
    }

    override func sendKept(of owner: Int, by user: Int, at now: UInt64) {
        guard let (operation, note) = work[owner].kept else { return }
        (work[user].note, users[user].sent) = (note, now)
        invoke(users[user].client, OperationID(UInt64(user)), operation, now)
    }

    override func abandonAttempt(of user: Int, at now: UInt64) {
        ended(client: users[user].client, OperationID(UInt64(user)), .indeterminate(.disconnected), at: now)
    }

    override var ownClients: (any OwnClients)? { driver as? any OwnClients }

    override var probingDriver: (any ProbingDriver)? { driver as? any ProbingDriver }

    /// Handles the completion of a scripted operation or a deletion.
    private func otherEnded(_ id: OperationID, _ completion: Completion<ProvidedService.Result>, at received: UInt64) {
        if id.rawValue >= Cleanup.firstID { return cleanup?.ended(id, completion.ending) ?? () }
        if phase == .prologue, !completion.ending.hasFailed { mayHaveWritten = true }
        scripts.ended(id, completion.ending, at: received) { place, sent in
            record(
                client: place % clientCount, user: allUsers, ProvidedService.note(of: scripted[place]), completion,
                sent: sent, received)
            flush()
        }
    }

    private func drawnKind() -> Int {
        var source = droppedSource.take() ?? work[0].source
        defer { droppedSource = source }
        return ProvidedService.kind(of: source.nextNoted().operation)
    }

    override func prepare(_ part: ScriptRunner.Part) -> Int {
        scripted =
            switch part {
            case .prologue: ProvidedService.Source.prologue(options: plan.workload)
            case .pins: ProvidedService.Source.pins(options: plan.workload)
            case .finalReads: ProvidedService.Source.finalReads(of: work.lazy.map { $0.source })
            case .epilogue: ProvidedService.Source.epilogue(options: plan.workload)
            }
        return scripted.count
    }

    override func sendScripted(_ place: Int, _ id: OperationID, at now: UInt64) {
        invoke(place % clientCount, id, scripted[place], now)
    }

    // MARK: The history

    @inline(__always)
    private func record(
        client own: Int, user: Int, _ note: ProvidedService.Note, _ completion: Completion<ProvidedService.Result>,
        sent started: UInt64, _ received: UInt64
    ) {
        let client = firstClient + own
        // An operation is often started with the time of the answer before it, and sent a moment later. Checkers take
        // equal times as concurrent, and would let a user miss its own last write. A lock's hold must not grow by this.
        let sent = ProvidedService.holdsLocks ? started : min(started &+ 1, received)
        switch recording {
        case .off: break
        case .own:
            judged.judge?.record(
                client: client, user: user, note: note, completion: completion, sent: sent, received: received)
        case .shared:
            unrecorded.append(
                Ended(client: client, user: user, note: note, completion: completion, sent: sent, received: received))
        case .packed:
            journal.append(client: client, user: user, sent: sent, received: received) {
                ProvidedService.Judge.pack(note, completion, options: plan.workload, into: &$0)
            }
        }
    }

    private func flush() {
        guard !unrecorded.isEmpty else { return }
        judged.lock.lock()
        for ended in unrecorded {
            judged.judge?.record(
                client: ended.client, user: ended.user, note: ended.note, completion: ended.completion,
                sent: ended.sent, received: ended.received)
        }
        judged.lock.unlock()
        unrecorded.removeAll(keepingCapacity: true)
    }

    override func giveUpOperations(at now: UInt64) {
        for user in work.indices {
            guard let note = work[user].note.take() else { continue }
            record(
                client: users[user].client, user: users[user].number, note, .indeterminate(.timedOut),
                sent: users[user].sent, now)
        }
    }

    // MARK: Servers

    override func prepareRemoval() -> (count: Int, shellCommands: [String]) {
        let loads = [plan.workload] + (0..<plan.clients).map(plan.load(ofClient:))
        var lists: [Removals<ProvidedService.Operation>] = []
        for load in Set(loads).sorted(by: { "\($0.mix)" < "\($1.mix)" }) {
            guard let list = ProvidedService.Source.removals(options: load) else { continue }
            if !lists.contains(where: { $0.shellCommand == list.shellCommand }) { lists.append(list) }
        }
        loop.queue.sync { removals = lists }
        return (lists.reduce(0) { $0 + $1.count }, lists.map(\.shellCommand))
    }

    override func sendRemoval(_ place: Int, client: Int, _ id: OperationID, at now: UInt64) {
        var place = place
        for list in removals {
            if place < list.count { return invoke(client, id, list.operation(place), now) }
            place -= list.count
        }
    }

    override func cut(_ client: Int, from servers: [Int]) { driver.cut(client, from: servers) }

    override var unusedServers: [Int] { driver.unusedServers }

    override var clientErrors: ServerErrors { driver.errors }

    override func stopClients() { driver.stop() }
}
