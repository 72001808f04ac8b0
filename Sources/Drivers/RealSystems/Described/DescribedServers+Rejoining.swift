import ByteCoding
import Harness
import LoopbackRuntime
import Measurement
import ProtocolKit

// Clients turn away from a node that refuses them. So a node that never serves again after a fault fails no operation.
extension DescribedServers {
    /// A request that touches nothing of the load's.
    enum Probe: String {
        case read = "reads"
        case write = "writes"
        case acquire = "requests for locks"
    }

    /// What is known about the nodes' own service in a trial with faults.
    struct Rejoining: Sendable {
        /// The requests that every node served before the load. Only the leader may serve the others.
        var servedEverywhere: [Probe] = []
        /// Says which node didn't serve one of those after the faults; nil if all did.
        var absence: String?
    }

    /// Whether the trial's faults leave all nodes running, and the nodes can be asked one by one.
    private var expectsAllNodes: Bool {
        let faults = request.plan.faults.compactMap(\.form)
        let staysDown = faults.count { $0.killedNode != nil } > faults.count(where: \.isRestart)
        return layout != nil && lent == nil && endpoints.count > 1 && !faults.isEmpty && !staysDown
    }

    /// Notes before the load which requests every node serves.
    func surveyNodes(_ control: Control) {
        guard expectsAllNodes else { return }
        let probes: [Probe] = system.file.service == .lock ? [.acquire] : [.read, .write]
        let served = probes.filter { probe in
            firstNode(failing: probe, Patience(nanoseconds: .seconds(1), isCancelled: control.isCancelled), control)
                == nil
        }
        rejoining.update { $0.servedEverywhere = served }
    }

    /// Waits after the load until every node serves those requests again.
    func awaitNodes(_ control: Control) {
        let patience = Patience(nanoseconds: system.file.startNanoseconds, isCancelled: control.isCancelled)
        for probe in rejoining.value.servedEverywhere {
            guard let node = firstNode(failing: probe, patience, control), !control.isCancelled() else { continue }
            let absence = "node \(node) served \(probe.rawValue) before the faults, and none after them"
            return rejoining.update { $0.absence = absence }
        }
    }

    private func firstNode(failing probe: Probe, _ patience: Patience, _ control: Control) -> Int? {
        var left = Array(endpoints.indices)
        while true {
            let outcomes = control.askEach(left, within: .seconds(1)) { [self] node, seat, call in
                carrier(for: seat, home: node, isOfLoad: false).send(request(for: probe), call, then: call.answer)
            }
            left = zip(left, outcomes).filter { !Self.isServed(probe, by: try? $1.get()) }.map(\.0)
            guard !left.isEmpty, !patience.isOver, (try? check()) != nil else { return left.first }
            Pause.milliseconds(50)
        }
    }

    /// A missing key and a busy lock are answers too, but an aborted write isn't.
    private static func isServed(_ probe: Probe, by reply: Reply?) -> Bool {
        if case .done = reply { return true }
        return reply != nil && probe != .write
    }

    private func request(for probe: Probe) -> Request {
        // One key may lie in a shard that is down, which says nothing about the node.
        let name = Bytes("p\(Int.random(in: 50..<100))")
        switch system.file.service {
        case .store: return probe == .read ? Request(.get, name) : Request(.put, name, value: values.sample(1))
        case .lists, .registers:
            // The keys of a load have another number in bits 28 and 29, and those of the self-test lack bit 27.
            let key = 7 << 27 | Int64.random(in: 0..<1 << 27)
            let write = CarriedTransactions.Step(
                action: system.file.service == .lists ? .append : .write, key: key, element: 1)
            return CarriedTransactions.request([probe == .read ? .init(action: .read, key: key) : write])
        case .lock:
            var request = Request(.acquire, name)
            request.owner = "test-0"
            request.leaseMilliseconds = 1_000
            return request
        }
    }
}
