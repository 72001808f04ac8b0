import Measurement
import ProtocolKit

/// Runs the operations that are done once, outside the load. It is confined to the load's loop.
final class ScriptRunner {
    enum Part: Equatable {
        /// Accounts are opened, values loaded.
        case prologue
        /// The reads that the judge needs to settle.
        case pins
        /// A generator's users read what only they know to have written.
        ///
        /// A lost write shows only if its key is read, and the epilogue doesn't read every key of a large load.
        case finalReads
        /// The judge sees the final state.
        case epilogue
        /// One client sends some of the epilogue's reads, given by their places.
        case replicaReads([Int], client: Int)
        /// Refused operations are sent again, if the judge doubts the refusals.
        case secondTries(wave: Int, isEnding: Bool)
        /// Each key is written once more after faults.
        case rewrites
        /// The same clients read those keys, until they find the new values.
        case readsBack
    }

    private enum Effort { case once, mustSucceed, insisting }

    /// The operation at which a script that must succeed has given up.
    typealias Failure = (place: Int, count: Int, error: OperationError)

    /// The most operations under way at once; a short script is done strictly in order.
    private static let depth = 32
    /// A script that must succeed gives up after this many failures in a row, if they have taken at least this long.
    private static let patience = (failures: 50, nanoseconds: UInt64.seconds(1))
    /// The patience of ``insist(then:)``. After a fault, an election or a recovery may outlast a short timeout.
    private static let insistence = (failures: 3, nanoseconds: UInt64.seconds(5))
    /// The pause before another attempt grows by a millisecond with each failure in a row, up to this.
    private static let longestPause = UInt64.milliseconds(20)

    /// A silence that a script with retries sits out, if it is longer than the usual one.
    var toleratedSilence: UInt64
    private let timeout: UInt64
    private let mostDepth: Int
    private let setAlarm: (_ due: UInt64, @escaping (_ now: UInt64) -> Void) -> Void
    private let send: (_ place: Int, OperationID, _ now: UInt64) -> Void
    /// IDs go on from script to script, because abandoned operations may end during a later one.
    private var nextID: UInt64 = 1 << 40
    /// The operations in flight, and those that wait for another attempt.
    private var underWay: [UInt64: (place: Int, sent: UInt64)] = [:]
    private var count = 0
    /// The most operations under way at present. It falls while they time out.
    private var room = 1
    private var fullRoom = 1
    private var unsent = 0..<0
    /// The operations that the script has given up before it sent them.
    private var dropped = 0..<0
    /// The failed operations that are still to be sent a second time, the next one last.
    private var repeated: [Int] = []
    private var effort = Effort.once
    /// The attempts that have failed since the last answer.
    private var failures = 0
    /// When an operation was answered last; before the first, when the script began.
    private var lastAnswer: UInt64 = 0
    private var onEnd: ((Failure?) -> Void)?

    init(
        timeoutNanoseconds: UInt64, toleratedSilence: UInt64 = 0, mostDepth: Int? = nil,
        setAlarm: @escaping (_ due: UInt64, @escaping (_ now: UInt64) -> Void) -> Void,
        send: @escaping (_ place: Int, OperationID, _ now: UInt64) -> Void
    ) {
        (timeout, self.setAlarm, self.send) = (timeoutNanoseconds, setAlarm, send)
        self.toleratedSilence = toleratedSilence
        self.mostDepth = min(Self.depth, mostDepth ?? .max)
    }

    /// Whether the latest script has operations, and none was answered.
    private var isUnanswered = false
    /// Its operations that have failed, and haven't been answered since.
    private var failedPlaces: Set<Int> = []

    /// Whether the latest script got no answer at all, or none to an operation that has failed.
    var lacksAnswers: Bool { isUnanswered || !failedPlaces.isEmpty }

    var isBusy: Bool { !underWay.isEmpty }

    /// Runs the operations `0..<count`, in place of any earlier script.
    ///
    /// - Parameter depth: the most operations at once, if their order doesn't matter.
    func run(count: Int, mustSucceed: Bool, depth: Int? = nil, then done: @escaping (Failure?) -> Void) {
        abandon()
        let usual = count <= 2 * Self.depth ? 1 : Self.depth
        fullRoom = min(mostDepth, depth ?? usual)
        (self.count, unsent, dropped, isUnanswered, failedPlaces) = (count, 0..<count, 0..<0, count > 0, [])
        begin(mustSucceed ? .mustSucceed : .once, then: done)
    }

    /// Runs the operations that the latest script left unanswered, until they are answered.
    ///
    /// Attempts at keys that are never served take all places under way. A first pass has read the other keys by then.
    func insist(then done: @escaping (Failure?) -> Void) {
        (unsent, dropped, repeated) = (dropped, 0..<0, failedPlaces.sorted(by: >))
        begin(.insisting, then: done)
    }

    private func begin(_ effort: Effort, then done: @escaping (Failure?) -> Void) {
        (self.effort, failures, lastAnswer, onEnd) = (effort, 0, MonotonicClock.now(), done)
        room = fullRoom
        advance()
    }

    /// Leaves the latest script's failures out of ``lacksAnswers``.
    func forgetFailures() { (isUnanswered, failedPlaces) = (false, []) }

    /// The script ends when the operations under way have ended.
    func dropUnsent() { unsent = 0..<0 }

    func abandon() { (underWay, unsent, repeated, onEnd) = ([:], 0..<0, [], nil) }

    private func advance() {
        let now = MonotonicClock.now()
        while underWay.count < room, let place = unsent.popFirst() ?? repeated.popLast() {
            nextID += 1
            underWay[nextID] = (place, now)
            send(place, OperationID(nextID), now)
        }
        if underWay.isEmpty { onEnd.take()?(nil) }
    }

    /// Sends an operation again after a pause. It keeps its place among those under way, so a busy server gets fewer.
    private func retry(_ place: Int, at due: UInt64) {
        nextID += 1
        underWay[nextID] = (place, due)
        setAlarm(due) { [weak self, id = nextID] now in
            guard let self, underWay[id] != nil else { return }
            underWay[id] = (place, now)
            send(place, OperationID(id), now)
        }
    }

    private func givesUp(afterSilence silence: UInt64) -> Bool {
        if effort == .insisting {
            return failures >= Self.insistence.failures && silence > max(Self.insistence.nanoseconds, toleratedSilence)
        }
        let isRefused = failures > Self.patience.failures && silence > Self.patience.nanoseconds
        return isRefused || silence > max(timeout, .seconds(2), toleratedSilence)
    }

    /// Completes an operation and starts further ones.
    ///
    /// - Parameter record: reports the operation to the judge, given its index in the script and its send time.
    func ended(_ id: OperationID, _ ending: Ending, at received: UInt64, record: (_ place: Int, _ sent: UInt64) -> Void)
    {
        guard let (place, sent) = underWay.removeValue(forKey: id.rawValue) else { return }
        record(place, sent)
        switch ending {
        case .answered, .declined:
            (lastAnswer, failures, isUnanswered) = (received, 0, false)
            failedPlaces.remove(place)
            room = min(room + 1, fullRoom)
        case .failed(let error), .indeterminate(let error):
            failedPlaces.insert(place)
            let silence = received - min(received, lastAnswer)
            guard effort != .once else {
                // Give up, or dead servers would cause another timeout every few operations.
                if silence >= timeout, !unsent.isEmpty { (dropped, unsent) = (unsent, 0..<0) }
                break
            }
            failures += 1
            if givesUp(afterSilence: silence) {
                // The callback may begin the next script.
                let done = onEnd
                abandon()
                return done?((place, count, error)) ?? ()
            }
            // The server may still be working on it, and would fall further behind with each attempt.
            if effort == .mustSucceed, error == .timedOut, room > 1 {
                room -= 1
                repeated.append(place)
                break
            }
            retry(place, at: received + min(Self.longestPause, .milliseconds(UInt64(failures))))
        }
        advance()
    }

    /// The place in the script of an operation in flight.
    func place(of id: OperationID) -> Int? { underWay[id.rawValue]?.0 }
}
