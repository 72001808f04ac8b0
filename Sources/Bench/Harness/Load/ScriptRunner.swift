import Measurement
import ProtocolKit

/// Runs the operations that are done once, outside the load. It is confined to the load's loop.
final class ScriptRunner {
    enum Part {
        /// Accounts are opened, values loaded.
        case prologue
        /// The reads that the judge needs to settle.
        case pins
        /// A generator's users read what only they know to have written.
        case finalReads
        /// The judge sees the final state.
        case epilogue
    }

    /// The operation at which a script that must succeed has given up.
    typealias Failure = (place: Int, count: Int, error: OperationError)

    /// The most operations under way at once; a short script is done strictly in order.
    private static let depth = 32
    private static let tries = 50

    private let timeout: UInt64
    private let send: (_ place: Int, OperationID, _ now: UInt64) -> Void
    /// IDs go on from script to script, because abandoned operations may end during a later one.
    private var nextID: UInt64 = 1 << 40
    private var underWay: [UInt64: (place: Int, sent: UInt64)] = [:]
    private var count = 0
    private var unsent = 0..<0
    private var retries: [Int] = []
    /// How often operations may still be tried again; nil if the script needn't succeed.
    private var triesLeft: Int?
    /// When an operation was answered last; before the first, when the script began.
    private var lastAnswer: UInt64 = 0
    private var onEnd: ((Failure?) -> Void)?

    init(timeoutNanoseconds: UInt64, send: @escaping (_ place: Int, OperationID, _ now: UInt64) -> Void) {
        timeout = timeoutNanoseconds
        self.send = send
    }

    var isBusy: Bool { !underWay.isEmpty }

    /// Runs the operations `0..<count`, in place of any earlier script.
    func run(count: Int, mustSucceed: Bool, then done: @escaping (Failure?) -> Void) {
        abandon()
        (self.count, unsent, triesLeft) = (count, 0..<count, mustSucceed ? Self.tries : nil)
        (lastAnswer, onEnd) = (MonotonicClock.now(), done)
        advance()
    }

    func abandon() { (underWay, unsent, retries, onEnd) = ([:], 0..<0, [], nil) }

    private func advance() {
        let now = MonotonicClock.now()
        while underWay.count < (count <= 2 * Self.depth ? 1 : Self.depth),
            let place = retries.popLast() ?? unsent.popFirst()
        {
            nextID += 1
            underWay[nextID] = (place, now)
            send(place, OperationID(nextID), now)
        }
        if underWay.isEmpty { onEnd.take()?(nil) }
    }

    /// Completes an operation and starts further ones.
    ///
    /// - Parameter record: reports the operation to the judge, given its index in the script and its send time.
    func ended(_ id: OperationID, _ ending: Ending, at received: UInt64, record: (_ place: Int, _ sent: UInt64) -> Void)
    {
        guard let (place, sent) = underWay.removeValue(forKey: id.rawValue) else { return }
        record(place, sent)
        switch ending {
        case .answered, .declined: lastAnswer = received
        case .failed(let error), .indeterminate(let error):
            let silence = received - min(received, lastAnswer)
            guard let left = triesLeft else {
                // Give up, or dead servers would cause another timeout every few operations.
                if silence >= timeout { unsent = 0..<0 }
                break
            }
            guard left > 0, silence <= max(timeout, .seconds(2)) else {
                // The callback may begin the next script.
                let done = onEnd
                abandon()
                return done?((place, count, error)) ?? ()
            }
            triesLeft = left - 1
            retries.append(place)
        }
        advance()
    }
}
