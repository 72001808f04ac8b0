import LoopbackRuntime
import Measurement
import ProtocolKit

/// Sends one read to each node that a system's clients never turn to. It is confined to the load's loop.
///
/// Unless a node refuses, it may serve clients too, and no race has tested it.
final class SpareNodes {
    private let loop: EventLoop
    /// By node. Each has one client, and knows no other node.
    private var drivers: [Int: any Driver] = [:]
    /// How each read has ended; nil stands for an answer.
    private var errors: [Int: OperationError?] = [:]
    private var isStopped = false

    init(on loop: EventLoop) { self.loop = loop }

    func ask(_ node: Int, through driver: any Driver, _ read: any Sendable) {
        drivers[node] = driver
        driver.report { [unowned self] _, _, _, error, _ in errors[node] = .some(error) }
        driver.invoke(0, OperationID(1), erased: read, at: MonotonicClock.now())
    }

    /// - Parameter done: gets the nodes that haven't refused, with their errors, within one timeout.
    func awaitAnswers(then done: @escaping ([Int: OperationError?]) -> Void) {
        guard !isStopped else { return }
        // A client that is redirected would ask again until its timeout.
        guard drivers.allSatisfy({ errors.keys.contains($0.key) || !$0.value.followers.isEmpty }) else {
            loop.alarms.set(at: MonotonicClock.now() + .milliseconds(10)) { [unowned self] _ in
                awaitAnswers(then: done)
            }
            return
        }
        stop()
        done(errors.filter { $0.value == nil || ($0.value != .rejected && drivers[$0.key]?.followers.isEmpty == true) })
    }

    func stop() {
        isStopped = true
        for driver in drivers.values { driver.stop() }
    }
}
