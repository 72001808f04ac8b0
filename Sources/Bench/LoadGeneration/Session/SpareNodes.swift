import LoopbackRuntime
import Measurement
import ProtocolKit

/// Sends one read to each node that a system's clients never turn to. It is confined to the load's loop.
///
/// A node that answers serves clients too, and no race has tested it.
final class SpareNodes {
    private let loop: EventLoop
    /// By node. Each has one client, and knows no other node.
    private var drivers: [Int: any Driver] = [:]
    private var hasAnswered: [Int: Bool] = [:]
    private var isStopped = false

    init(on loop: EventLoop) { self.loop = loop }

    func ask(_ node: Int, through driver: any Driver, _ read: any Sendable) {
        drivers[node] = driver
        driver.report { [unowned self] _, _, _, isAnswered, _ in hasAnswered[node] = isAnswered }
        driver.invoke(0, OperationID(1), erased: read, at: MonotonicClock.now())
    }

    /// - Parameter done: gets the nodes that have answered, within one timeout.
    func awaitAnswers(then done: @escaping ([Int]) -> Void) {
        guard !isStopped else { return }
        // A client that is redirected would ask again until its timeout.
        guard drivers.allSatisfy({ hasAnswered[$0.key] != nil || !$0.value.followers.isEmpty }) else {
            loop.alarms.set(at: MonotonicClock.now() + .milliseconds(10)) { [unowned self] _ in
                awaitAnswers(then: done)
            }
            return
        }
        stop()
        done(hasAnswered.filter { $0.value }.keys.sorted())
    }

    func stop() {
        isStopped = true
        for driver in drivers.values { driver.stop() }
    }
}
