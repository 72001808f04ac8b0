import ByteCoding
import Deployments
import Foundation
import KeyValue
import LoopbackRuntime
import Measurement
import ProtocolKit
import Records
import Synchronization
import SystemFiles
import Verification

/// The nodes of a system file during one trial.
final class DescribedServers: ServerGroup {
    let system: SystemSetup
    let request: DeploymentRequest
    let endpoints: [Endpoint]
    /// Nil for running servers.
    let layout: Layout?
    let lent: LentServers?
    let notes: ServerNotes
    /// The start of all keys and locks.
    let prefix: Bytes
    let values: LoadValues
    /// The bits of a transaction's key that are sent. A node may have 32-bit integers, and JavaScript has 53 bits.
    let keyMask: Int64
    /// The HTTP requests, by the numbers of their verbs.
    let exchanges: [HTTPExchange?]
    let breaks = Guarded(ConnectionBreaks())
    let evidence = ClientEvidence()
    /// Whether every key of the load exists from its start on, at every node.
    let keepsKeys: Bool
    /// For each node that has left a write of the self-test unanswered, the node that its clients write to first.
    let deputies = Guarded<[Int: Int]>([:])
    /// The same for nodes that have answered a write with a redirect which leaves its outcome open.
    let redirections = Guarded<[Int: Int]>([:])
    /// The network of Maelstrom nodes.
    let nodes: MessageNetwork?
    let adapters = Guarded<Adapters?>(nil)
    let filterOfAdapters = Guarded<CallFilter?>(nil)
    /// The readings at the start and the end of each window.
    let readings = Guarded<[Reading]>([])
    /// The latest answer about the leader that named no node.
    let leaderless = Guarded<String?>(nil)
    /// The latest answer of a leader, if it lacks the field `term`.
    let termless = Guarded<String?>(nil)
    /// How long the command under `leader:` has taken.
    let leaderTimes = Guarded((longest: UInt64.min, shortest: UInt64.max))
    let rejoining = Guarded(Rejoining())
    let hasLeft = Guarded(false)
    /// When the clients were sent back to their own nodes for the final reads; 0 before that.
    private let recallTime = Atomic<UInt64>(0)
    /// When the latest fault of each node has ended.
    private let recoveryTimes = Guarded<[Int: UInt64]>([:])
    private let created = MonotonicClock.now()
    /// Whether the clients use all nodes because none has become a replica.
    let hasFoundWriters = Guarded(false)
    private let selfTest = Guarded(SelfTest.Attempts())

    /// - Parameter url: the address under `--connect`.
    init(
        _ program: DescribedProgram, _ endpoints: [Endpoint], layout: Layout? = nil, lent: LentServers? = nil,
        url: ServerURL? = nil
    ) {
        let plan = program.request.plan
        (system, request, nodes) = (program.system, program.request, program.network)
        (self.endpoints, self.layout, self.lent, notes) = (
            endpoints, layout, lent, lent?.servers.notes ?? ServerNotes()
        )
        prefix = Bytes(NamePrefix.withoutColons(plan.workload.keyPrefix ?? ""))
        values = LoadValues(plan.workload, users: plan.clients * plan.inFlight)
        keepsKeys = system.keepsKeys(in: plan)
        keyMask = 1 << (system.isMaelstrom ? 30 : 52) - 1
        let root = url?.path.split(separator: "/").map { "/" + AddressText.encoded(String($0)) }.joined() ?? ""
        let login = (url?.user ?? url?.password).map { _ in Data("\(url?.user ?? ""):\(url?.password ?? "")".utf8) }
        var exchanges: [HTTPExchange?] = SystemFile.Verb.allCases.map { _ in nil }
        for verb in SystemFile.Verb.allCases {
            guard let interface = system.http else { break }
            exchanges[verb.number] = HTTPExchange(
                verb, of: interface, options: system.options, prefix: prefix, root: root,
                login: login.map { "Authorization: Basic \($0.base64EncodedString())\r\n" } ?? "")
        }
        self.exchanges = exchanges
    }

    /// The load's clients delete key by key from running servers.
    var removesData: Bool { lent?.servers.removesData ?? false }
    var pinsClients: Bool { [ConsistencyModel.sequential, .session].contains { $0.rawValue == system.promise } }
    var comparesData: Bool { lent?.servers.comparesData ?? false }
    var findings: [JudgedProperty] { lent?.servers.findings ?? evidence.findings }
    var removalAdvice: String? { "there they have hyphens in place of the colons; remove them by hand" }

    func removeData(_ control: Control) throws { try lent?.servers.removeData(control) }

    func redirectClients(_ control: Control) {
        reviveAdapters()
        lent?.servers.redirectClients(control)
        awaitNodes(control)
        compareRunningReplicas(control)
        recallTime.store(MonotonicClock.now(), ordering: .relaxed)
    }

    /// Whether the faults are over, and the final reads are about to begin or have begun.
    var hasRecalledClients: Bool { recallTime.load(ordering: .relaxed) != 0 }

    func expectCommand() { breaks.update { $0.expectCommand() } }

    func expect(_ fault: Fault) { breaks.update { $0.expect(fault) } }

    func note(_ fault: Fault) throws {
        breaks.update { $0.note(fault, at: MonotonicClock.now()) }
        if case .client(let client, let own) = fault { try adapters.value?.apply(own, toClient: client) }
        if let node = fault.killedNode { rejoining.update { _ = $0.killed.insert(Int(node.rawValue)) } }
        if case .restart(let node) = fault { rejoining.update { _ = $0.killed.remove(Int(node.rawValue)) } }
        let nodes: [Int] =
            switch fault {
            case .restart(let node), .resume(let node): [Int(node.rawValue)]
            case .heal: Array(endpoints.indices)
            default: []
            }
        for node in nodes { recoveryTimes.update { $0[node] = MonotonicClock.now() } }
    }

    func leave() {
        hasLeft.set(true)
        lent?.servers.leave()
        adapters.set(nil)
    }

    /// The part of a key after the load's prefix.
    func name(ofKey key: Bytes) -> Bytes { key[min(key.count, prefix.count)..<key.count] }

    /// A name such as `k7` as a number. The names of the self-test come after the load's.
    func number(ofKey name: Bytes) -> Int {
        let number = name[1..<name.count].withUnsafeBytes(JSONValue.integer) ?? 0
        return Int(number) + (name[0] == CarriedStore.probeName[0] ? request.plan.workload.keyCount : 0)
    }

    /// - Parameter isOfLoad: whether the seat is one of the load's clients.
    func carrier(for seat: Seat, home: Int, isOfLoad: Bool) -> any Carrier {
        let choice = NodeChoice(
            seat, home: home % endpoints.count, of: endpoints.count,
            isPinned: pinsClients || (system.hasAdapters && request.plan.strikesClients),
            returnsHome: !request.plan.faults.isEmpty, infersRecovery: request.plan.hasCommands
        ) { [unowned self] in
            recallTime.load(ordering: .relaxed)
        } recoveryTime: { [unowned self] in
            recoveryTimes.value[home % endpoints.count] ?? 0
        }
        if isOfLoad, let deputy = deputies.value[home % endpoints.count] { choice.write(to: deputy) }
        if isOfLoad, let named = redirections.value[home % endpoints.count] { choice.sendWrites(to: named) }
        guard let network = nodes ?? adapters.value?.network else { return HTTPCarrier(seat, of: self, choice) }
        return MessageCarrier(seat, of: self, on: network, choice, isOfLoad: isOfLoad)
    }

    // MARK: Before the load

    func prepare(_ control: Control) throws {
        if let lent {
            try lent.admit(control)
            try prepare(lent.servers, control)
            return surveyNodes(control)
        }
        try startAdapters()
        // The members of a managed cluster are asked again until they are ready.
        let patience = Patience(nanoseconds: layout == nil ? .seconds(3) : 0, isCancelled: control.isCancelled)
        while true {
            try check()
            var attempts = selfTest.value
            defer { selfTest.set(attempts) }
            do {
                try SelfTest.run(on: self, control, &attempts)
                return surveyNodes(control)
            } catch {
                try check()
                if patience.isOver || error is LastingTrouble { throw error }
            }
            Pause.milliseconds(100)
        }
    }

    /// Nodes may become replicas some time after their start. Those that all still take writes near its end are meant to.
    private func prepare(_ lent: any ServerGroup, _ control: Control) throws {
        let isLate = MonotonicClock.now() > created + system.file.startNanoseconds / 10 * 9
        do {
            try lent.prepare(control)
        } catch  where isLate && system.file.hasSeveralWriters == nil && lent is any ReplicatedServers {
            lent.setSpread(true)
            guard (try? lent.prepare(control)) == nil else { return hasFoundWriters.set(true) }
            lent.setSpread(false)
            throw error
        }
    }

    static let flushAdvice = "Each answer needs a line end, and a flush"

    func check() throws {
        try lent?.servers.check()
        if let (member, text) = nodes?.trouble.value { throw LastingTrouble(text, of: member) }
        if let trouble = adapters.value?.trouble { throw LastingTrouble(trouble) }
    }
}
