import ProtocolKit

/// Carries a service's operations to a system, and reports how each ended. It knows nothing of loads or reports.
///
/// A driver is created and used only on its loop, and must not block it.
public protocol Driver: AnyObject, SendableMetatype {
    /// The service's operations.
    associatedtype Operation: Sendable
    /// The service's results.
    associatedtype Result: Sendable

    /// To be called once for each operation, within its timeout, and never from within ``invoke(_:_:_:at:)``.
    ///
    /// Verdicts rest on the completion: `failed` means that the operation certainly had no effect. In doubt it is
    /// `indeterminate`.
    var onComplete: (_ client: Int, OperationID, Completion<Result>, _ received: UInt64) -> Void { get set }

    /// Starts an operation of a client, which may have others in flight.
    func invoke(_ client: Int, _ id: OperationID, _ operation: consuming Operation, at now: UInt64)

    /// Cuts a client off from servers, replacing any earlier cut.
    func cut(_ client: Int, from servers: [Int])

    /// Closes all connections; operations in flight never complete.
    func stop()

    /// The positions of the servers that no client has turned to.
    var unusedServers: [Int] { get }

    /// The errors that servers have answered with, and the reasons why connections failed.
    var errors: ServerErrors { get }
}

/// The settings of a new driver.
public struct DriverSettings: Sendable {
    /// The loop that the driver runs on.
    public var loop: EventLoop
    /// Where the members take clients, in the order of their numbers.
    public var addresses: [SocketAddress]
    /// The member to ask first.
    public var preferred = NodeID(0)
    /// Whether the clients take the members in turn instead, as far as the system lets them.
    package var spreadsClients = false
    /// The number of clients.
    public var clients = 1
    /// The first client's number among those of all generators. A driver's methods count its own clients from 0, so a
    /// number that servers see must have this added.
    public var firstClient = 0
    /// Whether others than coordbench have started the servers, so that an error may come from a proxy.
    package var distrustsErrors = false
    /// The most operations that one client's users have in flight.
    public var inFlight = 1
    /// How long an operation may take, in nanoseconds.
    public var timeoutNanoseconds = UInt64.seconds(5)
    /// The start of every key that the driver names itself; nil if the servers hold no other data.
    public var keyPrefix: String?
    /// The seed of the clients' random choices.
    public var seed: UInt64 = 1
    /// Data that the deployment passes to its own driver, such as a login.
    public var access: (any Sendable)?

    /// The settings for one client.
    public init(loop: EventLoop, addresses: [SocketAddress]) {
        self.loop = loop
        self.addresses = addresses
    }
}

extension ClientHost: Driver {
    /// The driver of a system's own clients.
    @_documentation(visibility: internal)
    public static func driver<System: ClusterSystem>(of system: System, _ settings: DriverSettings) -> ClientHost
    where System.Client == Client {
        driver(for: System.self, settings) {
            system.makeClient(number: $0, members: $1, preferred: $2, timeoutNanoseconds: $3, keyPrefix: $4)
        }
    }

    @usableFromInline
    package typealias ClientFactory = (Int, [NodeID], _ preferred: NodeID, _ timeout: UInt64, _ prefix: String?) ->
        Client

    /// The driver of other clients, which are seated as a system's own.
    @usableFromInline
    package static func driver(
        for system: any ClusterSystem.Type, _ settings: DriverSettings, makeClient: @escaping ClientFactory
    ) -> ClientHost {
        driver(of: ErasedSystem(type: system, makeClient: makeClient), settings)
    }

    /// If these were arguments, the optimiser would copy the function below for each system.
    private struct ErasedSystem {
        let type: any ClusterSystem.Type
        let makeClient: ClientFactory
    }

    /// This part is compiled once for all systems with the same client.
    @inline(never)
    private static func driver(of system: ErasedSystem, _ settings: DriverSettings) -> ClientHost {
        let host = ClientHost(loop: settings.loop, addresses: settings.addresses)
        host.activate()
        let members = settings.addresses.indices.map { NodeID(UInt32($0)) }
        host.distrustsErrors = settings.distrustsErrors
        let (first, preferred) = (settings.firstClient, settings.preferred)
        let (timeout, prefix) = (settings.timeoutNanoseconds, settings.keyPrefix)
        let isSpread = settings.spreadsClients
        let seat = { (number: Int) -> NodeID in
            let named = system.type.seat(ofClient: number, nodes: members.count)
            guard isSpread, named == nil || system.type is any FreelySeatedSystem.Type else {
                return named ?? preferred
            }
            return members[number % members.count]
        }
        let make = { (own: Int) in system.makeClient(first + own, members, seat(first + own), timeout, prefix) }
        host.setFactory(make)
        for number in first..<first + settings.clients {
            let place = host.add(make(number - first), seed: settings.seed &+ UInt64(number) &* 7919)
            if !isSpread { host.connect(place, to: seat(number)) }
        }
        return host
    }
}
