import Foundation
import LoopbackRuntime
import Synchronization

/// Rank 0's clock as another rank knows it. It is probed for as long as a load on this rank needs it.
package final class ReferenceClock: Sendable {
    private struct State {
        var bounds = ClockBounds()
        var users = 0
        /// Counts the periods of use, so that the thread of an earlier one ends.
        var period = 0
    }

    private let port: ClockPort
    /// Rank 0's port; nil on rank 0.
    private let reference: SocketAddress?
    private let seconds: Double
    private let state = Mutex(State())

    /// - Parameter ranks: the size of the job. Above 50, probes get rarer, so that rank 0 answers at most 2,000 a second.
    package init(_ port: ClockPort, following reference: SocketAddress?, ranks: Int) {
        (self.port, self.reference, seconds) = (port, reference, Double(max(50, ranks)) / 1_000)
    }

    /// Begins a use, which ``end()`` ends.
    package func begin() {
        guard reference != nil else { return }
        let period: Int? = state.withLock { state in
            state.users += 1
            return state.users == 1 ? state.period : nil
        }
        measure(probes: 16, misses: 20)
        guard let period else { return }
        Thread.detachNewThread { [self] in
            while state.withLock({ $0.period == period }) {
                measure(probes: 2, misses: 1)
                Thread.sleep(forTimeInterval: seconds)
            }
        }
    }

    package func end() {
        guard reference != nil else { return }
        state.withLock { state in
            state.users -= 1
            if state.users == 0 { state = State(period: state.period + 1) }
        }
    }

    /// The bounds so far.
    package var bounds: ClockBounds { reference == nil ? .exact : state.withLock { $0.bounds } }

    /// The bounds after a new probe, so that all earlier times lie between two.
    package func closedBounds() -> ClockBounds {
        measure(probes: 8, misses: 2)
        return bounds
    }

    private func measure(probes count: Int, misses: Int) {
        guard let reference else { return }
        let probes = port.probe(reference, count: count, misses: misses)
        state.withLock { state in
            for probe in probes {
                state.bounds.add(sent: probe.sent, reference: probe.reference, received: probe.received)
            }
        }
    }
}
