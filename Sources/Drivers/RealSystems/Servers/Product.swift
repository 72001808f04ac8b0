import SystemFiles
import Deployments
import Health
import LoopbackRuntime
import ProtocolKit
import Records

/// A server program with a user's options: how its members are started, and how they are reached.
protocol Deployable: Sendable {
    associatedtype Servers: ServerGroup

    /// The oldest version that the drivers work with; empty for any.
    static var oldestVersion: [Int] { get }
    /// The program's name in messages.
    var title: String { get }
    /// Whether a member says the number of the latest election that it knows.
    var countsElections: Bool { get }
    /// How long members may take to be ready, and one of them to say who leads.
    var startNanoseconds: UInt64 { get }
    var statusNanoseconds: UInt64 { get }
    /// The network of members that speak Maelstrom's protocol; nil if they have sockets.
    var network: MessageNetwork? { get }
    /// Whether members may dial each other past the relay, and that can be watched.
    var watchesConnections: Bool { get }
    /// How many processes stand between clients and members; see ``Adapters``.
    var adapters: Int { get }
    /// The numbers of ``ports`` if each member has a host of its own; nil on loopback.
    var portsOnHosts: [UInt16]? { get }
    var steps: StartSteps { get }
    /// The ports that each member listens on.
    var ports: [PortUse] { get }

    func hasLeader(among members: Int) -> Bool
    /// Whether this many members send messages to each other.
    func hasLinks(among members: Int) -> Bool
    /// How members that listen on a network keep strangers out.
    func defence(among members: Int) -> Defence
    /// Whether a load on running servers can leave out the addresses that are down.
    var sparesAddresses: Bool { get }
    /// Whether the user wants a ``Defence/certificate`` on loopback too.
    var asksForCertificate: Bool { get }
    /// Throws if a library that the drivers need is missing.
    func requireLibraries() throws
    /// The path of the program.
    func program(for plan: PlannedTrial) throws -> String
    func launch(_ member: Int, in layout: Layout) throws -> Launch
    /// The settings that ``launch(_:in:)`` makes and that bear on the figures.
    func settings(in layout: Layout) -> [String]
    /// The servers of a managed cluster, for one trial.
    ///
    /// - Parameter tls: the clients' side of the layout's certificate.
    func servers(in layout: Layout, for plan: PlannedTrial, tls: TLSContext?) throws -> Servers
    /// The servers under `--connect`, for one trial.
    func servers(at urls: [ServerURL], _ request: DeploymentRequest) throws -> Servers
    /// Checks that running servers can take a load without harm, before they are prepared.
    ///
    /// - Parameter demand: nil if the user accepts the harm, or if another rank has checked.
    func admit(_ demand: Demand?, to servers: Servers, _ control: Control) throws
    /// Makes a cluster of members that all answer. It is repeated until it doesn't throw.
    func form(_ servers: Servers, in layout: Layout, _ control: Control) throws
    /// Brings a new cluster to its lasting speed.
    func warmUp(_ servers: Servers, _ control: Control) throws
}

/// A program that coordbench knows by name.
protocol Product: Deployable where Servers: SharedServers {
    /// The program's name in records.
    static var name: String { get }
    static var schemes: [String] { get }
    static var addressRules: AddressRules { get }
    static var durabilities: [Durability] { get }
    /// The longest value that a server takes with its default settings, in bytes.
    static var largestValueBytes: Int { get }
    /// See ``Deployable/countsElections``.
    static var numbersElections: Bool { get }
    /// Whether a status names the leader even of members that a system file has started.
    static var showsAnyLeader: Bool { get }
    /// The flags that set an election timeout.
    static func advice(onElection milliseconds: Int) -> String?
    /// A note for the user before a cluster is started.
    var startNote: String? { get }

    /// The data that a trial would put on running servers.
    func footprint(of demand: Demand) -> Footprint
    func inspector(of servers: Servers, _ survey: Survey) -> any Inspector
}

/// A failure that waiting won't mend.
struct LastingTrouble: Error, CustomStringConvertible {
    let description: String
    /// The member whose name the description follows; nil if it is a whole sentence.
    let member: Int?

    init(_ description: String, of member: Int? = nil) { (self.description, self.member) = (description, member) }
}

/// How the members of a managed cluster know their peers and clients.
enum Defence {
    case none
    /// By the layout's secret.
    case password
    /// By mutual TLS with the layout's certificate.
    case certificate
}

extension Product {
    static var numbersElections: Bool { false }
    static var showsAnyLeader: Bool { true }
    static func advice(onElection milliseconds: Int) -> String? { nil }
    var startNote: String? { nil }
    var title: String { Self.name }
    var countsElections: Bool { Self.numbersElections }
}

extension Deployable {
    static var oldestVersion: [Int] { [] }
    var startNanoseconds: UInt64 { .seconds(90) }
    var statusNanoseconds: UInt64 { .milliseconds(500) }
    var network: MessageNetwork? { nil }
    var watchesConnections: Bool { false }
    var adapters: Int { 0 }
    var steps: StartSteps { StartSteps() }
    var portsOnHosts: [UInt16]? { nil }
    var sparesAddresses: Bool { false }
    var asksForCertificate: Bool { false }

    func hasLeader(among members: Int) -> Bool { true }
    func hasLinks(among members: Int) -> Bool { members > 1 }
    func requireLibraries() throws {}
    func admit(_ demand: Demand?, to servers: Servers, _ control: Control) throws {}
    func form(_ servers: Servers, in layout: Layout, _ control: Control) throws {}
    func warmUp(_ servers: Servers, _ control: Control) throws {}
}

/// A product's servers as one trial uses them. The deployment prepares them, and the driver then reads them.
protocol ServerGroup: AnyObject, Sendable {
    var endpoints: [Endpoint] { get }
    var notes: ServerNotes { get }
    /// Whether ``removeData(_:)`` does anything.
    var removesData: Bool { get }
    /// See `DeploymentAbilities.pinsClients`.
    var pinsClients: Bool { get }
    /// See `DeploymentAbilities.comparesData`.
    var comparesData: Bool { get }
    /// See `DeploymentAbilities.setHolders`.
    var setHolders: ((HolderState) throws -> Void)? { get }
    var struckHolders: Int { get }

    func status(of member: Int, _ seat: Seat, _ call: Call<MemberStatus>)
    /// Asks a member something that changes nothing, and says whether it serves.
    func look(at member: Int, _ seat: Seat, _ call: Call<Bool>)
    /// The servers that hold data and aren't among the ``endpoints``, each with such a question.
    func unlistedServers(_ control: Control) -> [(address: String, look: ServerLook)]
    /// Makes room for the load, and checks that all servers serve the same data.
    func prepare(_ control: Control) throws
    /// Finds out what drivers need, on a rank that makes load on servers that rank 0 has prepared.
    func join(_ control: Control) throws
    func removeData(_ control: Control) throws
    /// Throws if the trial must not go on.
    func check() throws
    /// See `DeploymentAbilities.redirectClients`.
    func redirectClients(_ control: Control)
    /// Whether that has found a node that no longer serves.
    var lacksNode: Bool { get }
    /// See `ObservingDeployment`.
    func observe(_ trial: TrialRecord, _ control: Control) -> ServerObservation
    /// The verdicts that this process's drivers have reached by themselves.
    var findings: [JudgedProperty] { get }
    /// Why the members of a new cluster aren't led yet; nil if they are.
    func doubt(aboutLeaderIn statuses: [MemberStatus]) -> String?
    /// Sets whether all servers take writes. It is called before ``prepare(_:)``, and never for running servers.
    func setSpread(_ isSpread: Bool)

    /// Takes the filter under which it has to start the processes of clients.
    func watchClients(with filter: CallFilter)

    /// Is called once if a new cluster stays without a leader, which may need a request from a client.
    func startClientsEarly()

    /// Is called at the start and at the end of each window.
    func noteWindowEdge()
    /// Is called before a fault is applied.
    func expect(_ fault: Fault)
    /// Is called before a user's command starts.
    func expectCommand()
    /// Is called when a fault has been applied.
    func note(_ fault: Fault) throws
    /// How a user can remove keys that the load had to leave.
    var removalAdvice: String? { get }
    /// Gives up what the trial has claimed or started.
    func leave()
}

extension ServerGroup {
    var removesData: Bool { true }
    var pinsClients: Bool { false }
    var comparesData: Bool { self is any ReplicatedServers }
    var setHolders: ((HolderState) throws -> Void)? { nil }
    var struckHolders: Int { 0 }
    var findings: [JudgedProperty] { [] }
    func join(_ control: Control) throws {}
    func check() throws {}
    func redirectClients(_ control: Control) {}
    var lacksNode: Bool { false }
    func observe(_ trial: TrialRecord, _ control: Control) -> ServerObservation { ServerObservation() }
    func watchClients(with filter: CallFilter) {}
    func startClientsEarly() {}
    func setSpread(_ isSpread: Bool) {}
    func noteWindowEdge() {}
    func expect(_ fault: Fault) {}
    func expectCommand() {}
    func note(_ fault: Fault) {}
    var removalAdvice: String? { "remove them by hand" }
    func leave() {}

    func doubt(aboutLeaderIn statuses: [MemberStatus]) -> String? {
        let leader = statuses[MemberStatus.leader(among: statuses) ?? 0].identity
        return statuses.allSatisfy { $0.leader == leader } ? nil : "the members agree on no leader"
    }

    /// All servers, beginning with the one that a client asks first.
    func order(from first: Int) -> [Int] { endpoints.indices.map { ($0 + first) % endpoints.count } }
}

/// The status that a member reports.
struct MemberStatus: Sendable {
    /// The program and its version, such as `etcd 3.4.23`; nil if the member doesn't say.
    var version: String?
    var identity = ""
    /// The identity of the leader that it knows; nil if it knows none.
    var leader: String?
    /// The number of the latest election that it knows.
    var epoch: UInt64 = 0

    /// Members that elect no leader may have no identity. A driver may answer for one that is down, but not with its
    /// version.
    var isServing: Bool { leader != nil || (version != nil && identity.isEmpty) }

    /// The member that leads. A deposed leader may not know it yet, so the latest election and the most followers decide.
    static func leader(among statuses: [MemberStatus?]) -> Int? {
        let known = statuses.compactMap { $0 }
        func weight(_ member: Int) -> (UInt64, Int) {
            (statuses[member]?.epoch ?? 0, known.count { $0.leader == statuses[member]?.identity })
        }
        return statuses.indices.filter { statuses[$0].map { $0.leader == $0.identity } == true }
            .max { weight($0) < weight($1) }
    }
}
