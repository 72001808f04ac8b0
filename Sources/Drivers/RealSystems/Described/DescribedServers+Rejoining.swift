import Banking
import ByteCoding
import KeyValue
import Locking
import LoopbackRuntime
import Measurement
import ProtocolKit
import Verification

// Clients turn away from a node that refuses them. So a node that never serves again after a fault fails no operation.
extension DescribedServers {
    /// A request that touches nothing of the load's.
    enum Probe: String {
        case read = "reads"
        case write = "writes"
        case reread = "reads of an existing key"
        case overwrite = "writes to an existing key"
        case acquire = "requests for locks"
        /// Only a built-in driver has it.
        case status = "requests for its status"

        var reads: Bool { self == .read || self == .reread }
        var writes: Bool { self == .write || self == .overwrite }
        var hasOldKey: Bool { self == .reread || self == .overwrite }
    }

    /// What is known about the nodes' own service in a trial with faults.
    struct Rejoining: Sendable {
        /// The nodes that served each request before the load. Only the leader may serve some.
        var servedBefore: [(probe: Probe, nodes: [Int])] = []
        /// The mark that the replicas had before the load.
        var mark: Int?
        /// The replicas that never showed it, such as those that send all clients to the primary.
        var unreadableServers: Set<ServerPlace> = []
        var comparison = ReplicaComparison()
        /// The nodes that a fault has killed, and none has restarted.
        var killed: Set<Int> = []
        /// Says which node didn't serve one of those after the faults; nil if enough did.
        var absence: String?
    }

    /// Whether the nodes can be asked one by one, and either faults or the promise call for that.
    private var checksNodes: Bool {
        let mustConverge = [ConsistencyModel.eventual, .session].map(\.rawValue).contains(system.promise)
        let hasUnloadedReplicas = mustConverge && lent?.servers is any ReplicatedServers
        return layout != nil && endpoints.count > 1 && (!request.plan.faults.isEmpty || hasUnloadedReplicas)
    }

    /// A server may refuse a shorter lease than the load's. A probe's lock may stay until its lease ends.
    var millisecondsOfProbedLease: Int {
        min(max(Int(request.plan.workload.leaseNanoseconds / 1_000_000), 1_000), 60_000)
    }

    var lacksNode: Bool { rejoining.value.absence != nil }

    private var probes: [Probe] {
        let status = lent == nil ? [] : [Probe.status]
        switch system.file.service {
        case .store: return [.read, .reread, .write, .overwrite] + status
        case .lock: return [.acquire] + status
        case .bank: return [.read]
        case .ring: return []
        // The built-in driver of transactions uses one node only.
        case .lists, .registers: return lent == nil ? [.read, .reread, .write, .overwrite] : status
        }
    }

    /// Notes before the load which nodes serve each request.
    func surveyNodes(_ control: Control) {
        surveyRunningReplicas(control)
        guard checksNodes else { return }
        surveyReplicas(control)
        let writers = endpoints.indices.filter { deputies.value[$0] == nil }
        if probes.contains(.overwrite) { _ = nodes(serving: .overwrite, among: writers, control) }
        for probe in probes {
            let asked = probe.writes ? writers : Array(endpoints.indices)
            let patience = Patience(nanoseconds: .seconds(1), isCancelled: control.isCancelled)
            let failing = nodes(failing: probe, among: asked, sparing: 0, patience, control)
            let serving = asked.filter { !failing.contains($0) }
            rejoining.update { $0.servedBefore.append((probe, serving)) }
        }
    }

    /// Waits after the load until as many nodes serve each request again, but for the killed ones.
    ///
    /// The nodes may have changed roles.
    func awaitNodes(_ control: Control) {
        guard checksNodes else { return }
        let patience = Patience(nanoseconds: system.file.startNanoseconds, isCancelled: control.isCancelled)
        let running = endpoints.indices.filter { !rejoining.value.killed.contains($0) }
        let absence = awaitService(of: running, patience, control) ?? awaitReplicas(patience, control)
        if !control.isCancelled() { rejoining.update { $0.absence = absence } }
    }

    private func awaitService(of running: [Int], _ patience: Patience, _ control: Control) -> String? {
        for (probe, before) in rejoining.value.servedBefore where before.count > 1 {
            let spared = running.count { !before.contains($0) }
            let failing = nodes(failing: probe, among: running, sparing: spared, patience, control)
            guard failing.count > spared, let node = before.first(where: failing.contains) else { continue }
            if failing == running { return "no node served \(probe.rawValue) after the faults" }
            return "node \(node) served \(probe.rawValue) before the faults, and none after them"
        }
        return nil
    }

    /// Asks nodes again and again until at most `spared` of them have never served a request.
    private func nodes(
        failing probe: Probe, among asked: [Int], sparing spared: Int, _ patience: Patience, _ control: Control
    ) -> [Int] {
        var failing = asked
        while true {
            let serving = nodes(serving: probe, among: failing, control)
            failing.removeAll(where: serving.contains)
            if failing.count <= spared || patience.isOver || (try? check()) == nil { return failing }
            Pause.milliseconds(20)
        }
    }

    /// Asks each node once. A node may take as long as the load would wait, so that a slow one isn't left out.
    private func nodes(serving probe: Probe, among nodes: [Int], _ control: Control) -> [Int] {
        // A node may serve only some keys, so each look has another, unless the key must exist.
        let key = probe.hasOldKey ? 50 : Int.random(in: 51..<100)
        let limit = min(max(request.plan.timeoutNanoseconds, .seconds(3)), .seconds(10))
        let outcomes = control.askEach(nodes, within: limit) { [self] (node, seat, call: Call<Bool>) in
            if let lent { return send(probe, key: key, to: node, of: lent, seat, call) }
            send(probe, key: key, through: carrier(for: seat, home: node, isOfLoad: false), call)
        }
        return zip(nodes, outcomes).filter { (try? $1.get()) == true }.map(\.0)
    }

    /// A missing key is an answer too, but an aborted write or a busy lock isn't.
    func send(_ probe: Probe, key: Int, through carrier: any Carrier, _ call: Call<Bool>) {
        let request = request(for: probe, key: key)
        carrier.send(request, call) { reply in
            guard case .done(let token) = reply else { return call.answer(probe.reads) }
            guard probe == .acquire else { return call.answer(true) }
            carrier.send(CarriedLocks.release(of: request, token: token), call) { _ in call.answer(true) }
        }
    }

    /// Uses a client of the built-in driver that can reach only one node.
    private func send(_ probe: Probe, key: Int, to node: Int, of lent: LentServers, _ seat: Seat, _ call: Call<Bool>) {
        let name = Bytes((request.plan.workload.keyPrefix ?? "") + "p\(key)")
        seat.cut(from: endpoints.indices.filter { $0 != node })
        switch probe {
        case .status:
            // A driver may answer for a node that is down, but not with its version.
            let status = Call<MemberStatus>(seat.hub, started: call.started) {
                call.answer((try? $0.get())?.version != nil)
            }
            lent.servers.status(of: node, seat, status)
        case .read, .reread: lent.perform(KeyValueCommand.get(key: name), seat, call)
        case .write, .overwrite: lent.perform(KeyValueCommand.put(key: name, value: values.sample(1)), seat, call)
        case .acquire:
            // The lock isn't released, so each request has another.
            let (lock, user) = (UInt16.random(in: 1 << 15 ... .max), Int.random(in: 1 << 20..<1 << 21))
            var source = LockSource(stakedLock: lock, user: user, options: request.plan.workload)
            lent.perform(source.next(), seat, call)
        }
    }

    private func request(for probe: Probe, key number: Int) -> Request {
        let name = Bytes("p\(number)")
        switch system.file.service {
        case .ring: preconditionFailure("a ring has no servers")
        case .bank: return CarriedBank.request(.audit)
        case .store: return probe.reads ? Request(.get, name) : Request(.put, name, value: values.sample(1))
        case .lists, .registers:
            // The keys of a load have another number in bits 28 and 29, and those of the self-test lack bit 27.
            // Writes to one key at several nodes may abort each other, so new keys differ from node to node.
            let key = 7 << 27 | (probe.hasOldKey ? 0 : Int64.random(in: 1..<1 << 27))
            let write = CarriedTransactions.Step(
                action: system.file.service == .lists ? .append : .write, key: key, element: 1)
            return CarriedTransactions.request([probe.reads ? .init(action: .read, key: key) : write])
        case .lock:
            // No other request has this lock, so it must be granted.
            var request = Request(.acquire, Bytes("p\(Int.random(in: 1_000..<1_000_000_000))"))
            request.owner = "test-0"
            request.leaseMilliseconds = millisecondsOfProbedLease
            return request
        }
    }
}
