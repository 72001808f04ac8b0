import ByteCoding
import Foundation
import Measurement
import Synchronization

/// Carries questions and answers between the services of a job's ranks, and notices a rank that dies or stalls.
///
/// Rank 0 and each other rank exchange heartbeats. A rank that is lost stays so, and all questions to it fail.
///
/// Rank 0 limits the size of a job. In jobs of up to 19 ranks, a heartbeat or a clock probe cost it 20 to 50 µs. Each
/// load rank of 16 clients sent it about 14 kB a trial, and 5 kB more for each second of the window. Larger jobs
/// weren't measured.
package final class RankExchange: Sendable {
    package typealias News = @Sendable (RankMessage) -> Void
    /// Creates a service from its description. The service sends news to its opener with the closure.
    package typealias Factory = @Sendable (RankMessage, _ tell: @escaping News) throws -> any RankService

    private struct State {
        var lastNumber: UInt64 = 0
        var pending: [UInt64: PendingAnswer] = [:]
        var services: [UInt64: any RankService] = [:]
        /// By the service's number and its rank.
        var listeners: [[UInt64]: News] = [:]
        var heard: [UInt64]
        var losses: [Int: String] = [:]
        var trouble: String?
        var names: [String] = []
        var isStopping = false
        /// Whether the trouble is a rank's own word that it has left. The launcher may have killed it because of another.
        var blamesDeparture = false
        var wasHeard: Set<Int> = []
        var isEnded = false
        /// Whether rank 0 has said that the job is done.
        var isFinished = false
        var onStop: [@Sendable () -> Void] = []
    }

    /// The silence after which a rank has stalled.
    package static let usualStallNanoseconds: UInt64 = 10_000_000_000

    private let link: RankLink
    private let factory: Factory
    private let stallNanoseconds: UInt64
    private let state: Mutex<State>
    private let ended = DispatchSemaphore(value: 0)

    package var rank: Int { link.rank }
    package var size: Int { link.size }
    /// The time between heartbeats. It grows with the job, so that rank 0 gets at most a thousand a second.
    private var beatNanoseconds: UInt64 { max(200, UInt64(size)) * 1_000_000 }

    package init(_ link: RankLink, stallNanoseconds: UInt64 = usualStallNanoseconds, factory: @escaping Factory) {
        (self.link, self.factory, self.stallNanoseconds) = (link, factory, stallNanoseconds)
        state = Mutex(State(heard: Array(repeating: MonotonicClock.now(), count: link.size)))
    }

    /// Begins to receive and to send heartbeats.
    package func start() {
        Thread.detachNewThread { self.receive() }
        Thread.detachNewThread { while !self.state.withLock({ $0.isEnded }) { self.beat() } }
        Thread.detachNewThread { self.watch() }
    }

    // MARK: Services

    /// A number that no other service of this rank's has.
    package func newNumber() -> UInt64 {
        state.withLock {
            $0.lastNumber += 1
            return $0.lastNumber
        }
    }

    /// Opens a service on a rank, which may be this one. It can be used once the answer has come.
    package func open(
        _ description: RankMessage, on rank: Int, as number: UInt64? = nil, onNews: News? = nil
    ) -> (service: RemoteService, opened: PendingAnswer) {
        let number = number ?? newNumber()
        state.withLock { $0.listeners[[number, UInt64(rank)]] = onNews }
        return (
            RemoteService(self, rank: rank, number: number, isOwn: true),
            call(Envelope(kind: .open, service: number, message: description), on: rank)
        )
    }

    /// A service that another rank has opened.
    package func service(_ number: UInt64, on rank: Int) -> RemoteService {
        RemoteService(self, rank: rank, number: number, isOwn: false)
    }

    func stopListening(to number: UInt64, on rank: Int) {
        // A listener is released outside the lock, since it may own a service.
        _ = state.withLock { $0.listeners.removeValue(forKey: [number, UInt64(rank)]) }
    }

    func call(_ envelope: Envelope, on rank: Int) -> PendingAnswer {
        var (envelope, answer) = (envelope, PendingAnswer(self, rank: rank))
        envelope.call = newNumber()
        let loss: String? = state.withLock { state in
            if state.losses[rank] == nil { state.pending[envelope.call] = answer }
            return state.losses[rank]
        }
        if let loss { answer.give(.failure(RankError(loss))) } else { send(envelope, to: rank) }
        return answer
    }

    func send(_ envelope: Envelope, to rank: Int) {
        guard rank != self.rank else { return handle(envelope, from: rank) }
        if !isLost(rank) { link.send(RankFrame(kind: .bytes, peer: rank, bytes: envelope.bytes)) }
    }

    private func handle(_ envelope: Envelope, from sender: Int) {
        switch envelope.kind {
        case .order: _ = try? service(of: envelope).answer(envelope.message)
        case .news: state.withLock { $0.listeners[[envelope.service, UInt64(sender)]] }?(envelope.message)
        case .answer, .failure:
            state.withLock { $0.pending.removeValue(forKey: envelope.call) }?.give(
                envelope.kind == .answer
                    ? .success(envelope.message)
                    : .failure(RankError("\(name(of: sender)): \(envelope.message.body.text)")))
        case .open, .question, .close:
            Thread.detachNewThread { [self] in
                var reply = Envelope(kind: .answer, call: envelope.call)
                do {
                    reply.message = try perform(envelope, for: sender)
                } catch {
                    (reply.kind, reply.message) = (.failure, RankMessage(head: Bytes(), body: Bytes("\(error)")))
                }
                send(reply, to: sender)
            }
        }
    }

    private func service(of envelope: Envelope) throws(RankError) -> any RankService {
        guard let service = state.withLock({ $0.services[envelope.service] }) else {
            throw RankError("its part of the trial has ended")
        }
        return service
    }

    private func perform(_ envelope: Envelope, for sender: Int) throws -> RankMessage {
        switch envelope.kind {
        case .open:
            let service = try factory(envelope.message) { [self] in
                send(Envelope(kind: .news, service: envelope.service, message: $0), to: sender)
            }
            state.withLock { $0.services[envelope.service] = service }
        case .close: state.withLock { $0.services.removeValue(forKey: envelope.service) }?.close()
        default: return try service(of: envelope).answer(envelope.message)
        }
        return .empty
    }

    /// Closes the services that are still open on this rank, the latest first.
    package func closeServices() {
        let open = state.withLock { state in
            defer { state.services = [:] }
            return state.services
        }
        for (_, service) in open.sorted(by: { $0.key > $1.key }) { service.close() }
    }

    // MARK: Stops and losses

    /// Gives the ranks their hosts' names, for messages.
    package func setNames(_ names: [String]) { state.withLock { $0.names = names } }

    /// `rank 2 (host)`.
    package func name(of rank: Int) -> String {
        "rank \(rank)" + state.withLock { $0.names.indices.contains(rank) ? " (\($0.names[rank]))" : "" }
    }

    /// The fate of the first rank that was lost; nil if none was.
    package var trouble: String? { state.withLock { $0.trouble } }

    var isStopping: Bool { state.withLock { $0.isStopping } }

    func isLost(_ rank: Int) -> Bool { state.withLock { $0.losses[rank] != nil } }

    /// Runs `handler` once a rank is signalled or lost; at once if that has happened.
    package func onStop(_ handler: @escaping @Sendable () -> Void) {
        let isLate = state.withLock { state in
            if !state.isStopping { state.onStop.append(handler) }
            return state.isStopping
        }
        if isLate { handler() }
    }

    /// Notes that the job is to stop. A launcher leaves little time then, so silent ranks are given up sooner.
    package func stop() {
        let handlers = state.withLock { state in
            defer { (state.isStopping, state.onStop) = (true, []) }
            return state.onStop
        }
        for handler in handlers { handler() }
    }

    /// How a job has ended for a rank other than 0.
    package enum End {
        case finished
        /// The process that the launcher had started is gone.
        case killed
        case abandoned
    }

    package func waitForEnd() -> End {
        ended.wait()
        return state.withLock { $0.isFinished ? .finished : $0.trouble == nil ? .killed : .abandoned }
    }

    /// Notes that a rank has left the job. That is no trouble of its own once the job is stopping.
    package func noteDeparture(of other: Int) {
        guard (1..<size).contains(other) else { return }
        state.withLock { if $0.trouble == nil, !$0.isStopping { $0.blamesDeparture = true } }
        lose(other, "was killed or has crashed", isTrouble: !isStopping)
    }

    private func receive() {
        var isFinished = false
        while !isFinished, let frame = link.receive() {
            state.withLock { state in
                state.heard[frame.peer] = MonotonicClock.now()
                state.wasHeard.insert(frame.peer)
            }
            switch frame.kind {
            case .bytes:
                if !isLost(frame.peer), let envelope = Envelope(frame.bytes) { handle(envelope, from: frame.peer) }
            case .signalled: Thread.detachNewThread { self.stop() }
            case .workerEnded: lose(frame.peer, frame.bytes.text)
            case .finished: isFinished = true
            case .ready, .heartbeat: break
            }
        }
        // A rank that has been silent for a while is probably why the launcher has ended the job.
        if rank == 0 { loseSilentRanks(after: 3 * beatNanoseconds) }
        let wasAsked = state.withLock { state in
            (state.isEnded, state.isFinished) = (true, isFinished)
            return state.isStopping
        }
        for other in 0..<size where other != rank {
            lose(other, "was ended by the launcher", isTrouble: false)
        }
        if rank == 0, !wasAsked { state.withLock { $0.trouble = $0.trouble ?? "the launcher has ended the job" } }
        ended.signal()
    }

    private func beat() {
        for other in rank == 0 ? 1..<size : 0..<1 where !isLost(other) {
            link.send(RankFrame(kind: .heartbeat, peer: other))
        }
        Thread.sleep(forTimeInterval: Double(beatNanoseconds) / 1e9)
    }

    private func watch() {
        while !state.withLock({ $0.isEnded }) {
            let before = MonotonicClock.now()
            Thread.sleep(forTimeInterval: 0.2)
            let now = MonotonicClock.now()
            // If this process was stopped, the silence is its own.
            if now - before > 1_000_000_000 { state.withLock { $0.heard = $0.heard.map { _ in now } } }
            // Rank 0 gives up first, since it can save the results.
            let limit = rank == 0 ? stallNanoseconds : 3 * stallNanoseconds
            loseSilentRanks(after: rank == 0 && isStopping ? min(limit, 4 * beatNanoseconds) : limit)
        }
    }

    private func loseSilentRanks(after limit: UInt64) {
        let heard = state.withLock { $0.heard }
        let now = MonotonicClock.now()
        let silent = (rank == 0 ? 1..<size : 0..<1).filter { now - heard[$0] > limit && !isLost($0) }
        // If all fell silent at once, the cause is more likely on this side.
        let times = silent.map { heard[$0] }
        let (left, wasHeard) = state.withLock { (size - 1 - $0.losses.count, $0.wasHeard) }
        let areAll =
            silent.count > 1 && silent.count == left && (times.max() ?? 0) - (times.min() ?? 0) < 2 * beatNanoseconds
        state.withLock { state in
            if areAll, !wasHeard.isDisjoint(with: silent) {
                state.trouble = state.trouble ?? "rank 0 has lost contact with all other ranks"
            }
            // A host that dies says nothing, and the launcher then kills the others.
            if !areAll, !silent.isEmpty, state.blamesDeparture { (state.trouble, state.blamesDeparture) = (nil, false) }
        }
        for other in silent.sorted(by: { heard[$0] < heard[$1] }) {
            let tenths = (now - heard[other]) / 100_000_000
            lose(
                other,
                wasHeard.contains(other)
                    ? "has died or stalled: it was silent for \(tenths / 10).\(tenths % 10) s"
                    : "can't be reached over MPI; if the hosts have several networks, name one with --interface")
            if rank != 0 { link.end() }
        }
    }

    private func lose(_ other: Int, _ how: String, isTrouble: Bool = true) {
        let reason = "\(name(of: other)) \(how)"
        let failed: [PendingAnswer] = state.withLock { state in
            guard state.losses[other] == nil else { return [] }
            state.losses[other] = reason
            if isTrouble { state.trouble = state.trouble ?? reason }
            defer { state.pending = state.pending.filter { $0.value.rank != other } }
            return state.pending.values.filter { $0.rank == other }
        }
        stop()
        for answer in failed { answer.give(.failure(RankError(reason))) }
    }
}
