import Measurement
import ProtocolKit

/// Operations that are done once, before or after the load.
struct OperationScript {
    enum Part {
        /// Accounts are opened, values loaded.
        case prologue
        /// The reads that the judge needs to settle.
        case pins
        /// The judge sees the final state.
        case epilogue
    }

    /// The maximum number of operations of a script under way at once; a short script is done strictly in order.
    static var depth: Int { 32 }
    private static var tries: Int { 50 }

    let count: Int
    let mustSucceed: Bool
    var next = 0
    var underWay: [Int: (place: Int, sent: UInt64)] = [:]
    var retries: [Int] = []
    var triesLeft = OperationScript.tries
    var nextID: UInt64 = 1 << 40
    /// When an operation was answered last; before the first, when the script began.
    var lastAnswer = MonotonicClock.now()

    var depth: Int { count <= 2 * Self.depth ? 1 : Self.depth }
    var isDone: Bool { next == count && underWay.isEmpty && retries.isEmpty }

    /// Leaves out all operations that haven't been sent.
    mutating func giveUpRest() { next = count }
}

extension LoadSession {
    /// The minimum silence after which the prologue fails, even if the operation timeout is shorter.
    private static var shortestPatience: UInt64 { .seconds(2) }

    /// Starts as many scripted operations as the depth allows, and enters the next phase when all are done.
    func advanceScript() {
        let now = MonotonicClock.now()
        while let current = script, current.underWay.count < current.depth,
            !current.retries.isEmpty || current.next < current.count
        {
            let place: Int
            if let retry = script?.retries.popLast() {
                place = retry
            } else {
                place = current.next
                script?.next += 1
            }
            let id = current.nextID
            script?.nextID += 1
            script?.underWay[Int(id)] = (place, now)
            sendScripted(place, OperationID(id), at: now)
        }
        guard script?.isDone == true else { return }
        script = nil
        switch phase {
        case .prologue: beginRest()
        case .epilogue: end(now)
        default: onPinned.take()?()
        }
    }

    /// An error with what the servers have said.
    private func cause(of error: OperationError) -> String {
        let said = serverErrors.prefix(3).map(\.description)
        if said.isEmpty, error == .timedOut { return "\(error.name); the server takes connections and doesn't answer" }
        return ([error.name] + said).joined(separator: "; ")
    }

    /// Completes a scripted operation and starts further ones.
    ///
    /// - Parameter record: reports the operation to the judge, given its index in the script and its send time.
    func scriptEnded(
        _ id: OperationID, _ ending: Ending, at received: UInt64, record: (_ place: Int, _ sent: UInt64) -> Void
    ) {
        guard let (place, sent) = script?.underWay.removeValue(forKey: Int(id.rawValue)) else { return }
        record(place, sent)
        if phase == .prologue, !ending.hasFailed { mayHaveWritten = true }
        switch ending {
        case .answered, .declined: script?.lastAnswer = received
        case .failed(let error), .indeterminate(let error):
            let silence = received &- min(received, script?.lastAnswer ?? received)
            guard script?.mustSucceed == true else {
                // Give up, or dead servers would cause another timeout every few operations.
                if silence >= plan.timeoutNanoseconds { script?.giveUpRest() }
                break
            }
            if script?.triesLeft == 0 || silence > max(plan.timeoutNanoseconds, Self.shortestPatience) {
                failure = .preparationFailed(
                    operation: place + 1, of: script?.count ?? 0, error: cause(of: error))
                return end(received)
            }
            script?.triesLeft -= 1
            script?.retries.append(place)
        }
        advanceScript()
    }
}
