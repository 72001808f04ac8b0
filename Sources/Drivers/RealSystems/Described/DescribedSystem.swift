import SystemFiles
import ByteCoding
import Deployments
import Isolation
import KeyValue
import LoadGeneration
import Locking
import LoopbackRuntime
import ProtocolKit
import Records
import Transactional
import Verification

/// A service that a system file can name.
protocol DescribedService: Service {
    typealias Client = (Operation, Call<Result>) -> Void

    static func promise(named name: String) -> Promise?
    /// Adds what the file's other keys say, and what a built-in driver's own promise does.
    static func complete(_ promise: inout Promise, from setup: SystemSetup, lent: Promise?)
    static func client(_ carrier: any Carrier, of servers: DescribedServers, _ promise: Promise, seed: UInt64) -> Client
    /// The operation of ``ProbingDriver``; nil if the service has none.
    static func probe(of servers: DescribedServers) -> Operation?
}

extension DescribedService {
    static func complete(_ promise: inout Promise, from setup: SystemSetup, lent: Promise?) {}
    static func probe(of servers: DescribedServers) -> Operation? { nil }
}

extension KeyValueService: DescribedService {
    static func promise(named name: String) -> ConsistencyModel? { ConsistencyModel(rawValue: name) }

    static func client(_ carrier: any Carrier, of servers: DescribedServers, _: ConsistencyModel, seed: UInt64)
        -> Client
    {
        CarriedStore(carrier, of: servers).perform
    }

    static func probe(of servers: DescribedServers) -> KeyValueCommand? {
        guard servers.layout != nil else { return nil }
        return .put(key: Bytes(servers.prefix.array + CarriedStore.probeName.array), value: servers.values.sample(1))
    }
}

extension LockService: DescribedService {
    static func promise(named name: String) -> LockPromise? {
        LockPromise(exclusion: .withinLeases, order: .any, isFenced: name == "fenced")
    }

    static func complete(_ promise: inout LockPromise, from setup: SystemSetup, lent: LockPromise?) {
        promise.isKeptAlive = !setup.file.hasLeases || !LockSource.endsWithLease(lent ?? promise)
    }

    static func client(_ carrier: any Carrier, of servers: DescribedServers, _ promise: LockPromise, seed: UInt64)
        -> Client
    {
        CarriedLocks(carrier, of: servers, isFenced: promise.isFenced, seed: seed).perform
    }
}

extension TransactionService: DescribedService {
    static func promise(named name: String) -> IsolationPromise? {
        NamedLevel.all.first { $0.name == name }.map(IsolationPromise.init(named:))
    }

    static func client(_ carrier: any Carrier, of servers: DescribedServers, _: IsolationPromise, seed: UInt64)
        -> Client
    {
        CarriedTransactions(carrier, of: servers, seed: seed).perform
    }
}

/// A system that a file describes. Its entry in the catalogue has the facts that other systems have in their types.
struct DescribedSystem<ProvidedService: DescribedService>: ConfiguredSystem, SlowableSystem, BorrowingSystem {
    typealias SystemDriver = ClientDriver<ProvidedService.Operation, ProvidedService.Result>

    let setup: SystemSetup
    let promise: ProvidedService.Promise

    init(_ setup: SystemSetup) throws(OptionError) {
        let lent = setup.lender.flatMap { $0.anyPromise as? ProvidedService.Promise }
        guard var promise = setup.promise.flatMap(ProvidedService.promise) ?? lent else {
            throw .unsuitable("it needs a promise", system: setup.file.name)
        }
        ProvidedService.complete(&promise, from: setup, lent: lent)
        (self.setup, self.promise) = (setup, promise)
    }

    var lender: (any SweepableSystem)? { setup.lender?.configured }
    var judging: Judging { Judging(ProvidedService.Judge.self, promise) }
    var startNote: String? { nil }
    var startNanoseconds: UInt64? { setup.file.startNanoseconds }
    var usualMembers: Int { setup.file.nodes }
    var countsElections: Bool { setup.countsElections }
    var hasHosts: Bool { setup.file.portsOnHosts != nil }

    var extraWrites: [ExtraWrite]? {
        if let lender = setup.lender {
            return type(of: lender).operationKinds.contains("delete") ? [.delete, .create] : nil
        }
        guard setup.file.service == .store else { return nil }
        var writes: [ExtraWrite] = []
        if setup.verbs.contains(.delete) { writes.append(.delete) }
        if setup.verbs.contains(.cas) { writes.append(.cas) }
        if setup.verbs.contains(.create) { writes.append(.create) }
        return writes.isEmpty ? nil : writes
    }

    func hasLeader(among members: Int) -> Bool { setup.hasLeader(among: members) }
    func hasLinks(among members: Int) -> Bool { members > 1 }
    func advice(onElection milliseconds: Int) -> (product: String, text: String)? { nil }
    func checkPrograms(for plan: PlannedTrial) throws { try setup.lender?.requireLibraries() }
    func objection(to plan: PlannedTrial) -> String? { setup.objection(to: plan) }

    func deploy(_ request: DeploymentRequest) throws -> any Deployment {
        try RealDeployment(starting: try DescribedProgram(setup, request), request)
    }

    func connect(_ request: DeploymentRequest) throws -> any Deployment {
        if let lender = setup.lender { return try lender.configured.connect(request) }
        return try RealDeployment(connecting: try DescribedProgram(setup, request), request) {
            Demand(service: .other, connections: $0.clients * $0.inFlight, plan: $0)
        }
    }

    func makeDriver(_ settings: DriverSettings) throws -> SystemDriver {
        let own = settings.access as? DescribedServers
        if let lender = setup.lender {
            var lent = settings
            lent.access = own?.lent?.servers ?? settings.access
            if let driver = lender.lendDriver(lent) as? SystemDriver { return driver }
        }
        guard let own else { preconditionFailure("the system's own deployment has made the settings") }
        return ClientDriver(
            settings, probe: ProvidedService.probe(of: own), killsClients: own.request.plan.strikesClients
        ) { seats in
            seats.map { seat in
                let carrier = own.carrier(for: seat, home: seat.number, isOfLoad: true)
                return ProvidedService.client(carrier, of: own, promise, seed: settings.seed &+ UInt64(seat.number))
            }
        }
    }
}

extension RealSystem {
    fileprivate var anyPromise: any ServicePromise { promise }
}

extension SystemSetup {
    /// Whether a load writes every key before it begins, and no correct answer can miss one afterwards.
    func keepsKeys(in plan: PlannedTrial) -> Bool {
        let kinds = plan.workload.mix.kinds
        return promise == ConsistencyModel.linearizable.rawValue && kinds.contains("get") && !kinds.contains("delete")
            && plan.workload.keyCount <= KeyValueSource.visitedKeys
    }

    /// Why a trial can't be run, in words that follow the system's name; nil if it can.
    fileprivate func objection(to plan: PlannedTrial) -> String? {
        if let shared = plan.objectionOfRealServers(stopsClients: lender == nil && file.service == .lock) {
            return shared
        }
        // A lock may end with its holder's connection, and the history has that end only for the hold that was awaited.
        let kills = plan.faults.filter { if case .client(_, .kill)? = $0.form { true } else { false } }
        if !kills.isEmpty {
            if !kills.allSatisfy(\.namesHolder) { return "only 'kill holder' kills one of its clients" }
            if plan.inFlight > 1 { return "'kill holder' needs --in-flight 1" }
            if plan.faults.contains(where: \.threatensState) {
                return "'kill holder' doesn't go with cuts or faults of nodes"
            }
        }
        if clientsWithAdapters(in: plan) > Adapters.mostOfClients {
            return "each client needs an adapter of its own to be paused, killed or cut off, "
                + "so at most \(Adapters.mostOfClients) are possible"
        }
        if file.portsOnHosts != nil, plan.connect.isEmpty, plan.nodes > SystemFile.mostHosts {
            return "at most \(SystemFile.mostHosts) nodes can have hosts of their own"
        }
        if isMaelstrom, !plan.connect.isEmpty { return "coordbench starts Maelstrom nodes itself; leave --connect out" }
        if lender?.showsAnyLeader == false, file.leader == nil, hasLeader(among: plan.nodes),
            let named = plan.faults.first(where: {
                !Set(FaultResolver.roles(in: $0.text)).isDisjoint(with: [ClusterRoles.leader, ClusterRoles.follower])
            })
        {
            return "its driver can't tell who leads, so '\(named.text)' needs leader: in the file, or a node's number"
        }
        let findsLeader = file.leader != nil || (hasLeader(among: plan.nodes) && lender?.showsAnyLeader != false)
        if plan.connect.isEmpty, plan.nodes > 1, !findsLeader, plan.faults.contains(where: \.usesLeaderVariables) {
            return "a command that names the leader needs leader: in the file"
        }
        if let lender { return plan.connect.isEmpty ? nil : lender.configured.objection(to: plan) }
        if plan.isDrill, plan.faults.contains(where: \.usesLeaderVariables) {
            return "under --connect, only a built-in client tells a command the leader; let your command find it"
        }
        guard plan.workload.mix.kinds.contains("cas"), !verbs.contains(.create), !keepsKeys(in: plan) else {
            return nil
        }
        return
            "its cas can't create a key, so it needs a linearizable store, get but no delete in the mix, and at most "
            + "1,000 keys; \(isMaelstrom ? "" : "describe create:, or ")use --mix get=50,put=50"
    }
}
