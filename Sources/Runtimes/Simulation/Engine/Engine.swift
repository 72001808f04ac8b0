import ByteCoding
import ProtocolKit
import Workload

/// The phases of a run. Chaos (safety under faults) and recovery (liveness without them) are VOPR's two phases; in the
/// quiet phase replicas converge.
@usableFromInline
enum Phase: UInt32 {
    case prologue, chaos, recovery, epilogue, quiet, finished
}

/// Runs one seed: virtual time, network, disks, clocks, crashes and users.
///
/// The engine isn't generic, so it is compiled once. It steps nodes and clients through a ``SystemUnderTest`` and
/// carries their messages as bytes, like a real network. See ``Host`` for why exclusivity checks are disabled.
@usableFromInline
final class Engine {
    /// Hands an event to a node.
    @usableFromInline typealias NodeStep = (Engine, _ node: Int, NodeEvent, Cause) -> Void
    /// Hands an event to a client.
    @usableFromInline typealias ClientStep = (Engine, _ client: Int, ClientEvent, Cause) -> Void

    @usableFromInline let options: SimulationOptions
    @usableFromInline let members: [NodeID]
    let system: any AnySystemUnderTest
    let stepNode: NodeStep
    let stepClient: ClientStep
    let load: (any SimulatedLoad)?
    @usableFromInline let isMeasured: Bool
    @exclusivity(unchecked) var measured = MeasuredState()

    @exclusivity(unchecked) @usableFromInline var now = Engine.startTime
    @usableFromInline static var startTime: UInt64 { .seconds(1) }
    @exclusivity(unchecked) var queue = EventQueue()
    @exclusivity(unchecked) @usableFromInline var phase = Phase.prologue
    @exclusivity(unchecked) @usableFromInline var trace: Trace

    let root: SeededGenerator
    /// The random delays between clients and nodes, by client and node.
    @exclusivity(unchecked) var clientRandom: OwnedArray<SeededGenerator>
    /// The minimum propagation delay in nanoseconds, by client and node.
    let clientDistance: [UInt64]

    @exclusivity(unchecked) @usableFromInline var hosts: [Host] = []
    @exclusivity(unchecked) var links: LinkTable
    /// The network of a system with ``FaultWorld/linksOnDemand``, whose ``links`` are empty.
    @exclusivity(unchecked) var paths: OnDemandPaths
    /// The nodes that were told to leave, in a system without an authority.
    @exclusivity(unchecked) var departed: [NodeID] = []
    /// The members whose churn waits for the prologue's end, each with the time that it then has left.
    @exclusivity(unchecked) var heldChurn: [(node: Int, nanoseconds: UInt64)] = []
    /// The network as it is at the moment, faults included.
    @exclusivity(unchecked) var network: NetworkOptions
    @exclusivity(unchecked) @usableFromInline var buffers = SpareBuffers()
    @exclusivity(unchecked) var messages = Slab<Flight>()
    @exclusivity(unchecked) var reads = Slab<(part: SnapshotPart, incarnation: UInt64)>()

    @exclusivity(unchecked) var clients = OwnedArray<SimulatedClient>()
    @exclusivity(unchecked) var pausedClients = 0
    @exclusivity(unchecked) var connections = OwnedArray<SimulatedConnection>()
    /// The connection that a client uses to a node, -1 for none, by client and node.
    @exclusivity(unchecked) var current: [Int]
    /// Whether a client and a node are cut off from each other.
    @exclusivity(unchecked) var isClientBlocked: [Bool]
    @exclusivity(unchecked) @usableFromInline var refusals = RefusalTexts()
    @exclusivity(unchecked) var requests = Slab<ClientFlight>()
    @exclusivity(unchecked) var responses = Slab<ClientFlight>()
    @exclusivity(unchecked) var contents = Slab<Bytes>()

    @exclusivity(unchecked) @usableFromInline var users: [User]
    @exclusivity(unchecked) var operationCount = UInt64(0)
    @exclusivity(unchecked) var started = 0
    @exclusivity(unchecked) var underWay = 0
    /// The index of the next operation in the prologue or epilogue.
    @exclusivity(unchecked) var scriptPosition = 0

    let world: FaultWorld
    @exclusivity(unchecked) var nemesis: Nemesis?
    @exclusivity(unchecked) var chaosBegan = UInt64(0)
    /// The faults injected and healed so far, as a replayable script.
    @exclusivity(unchecked) var struck: [ScheduledFault] = []
    /// Whether each node was healed.
    @exclusivity(unchecked) var isHealed: [Bool]
    /// The deadline for replicas to converge.
    @exclusivity(unchecked) var quietUntil = UInt64(0)
    /// The shortfall of a goal when that deadline was last set, and how often it was extended.
    @exclusivity(unchecked) var lastShortfall: (flaw: String?, extensions: Int) = (nil, 0)
    /// The position in the prologue or epilogue when its time limit was last set.
    @exclusivity(unchecked) var positionAtLastLimit = 0
    /// Nodes that refused to start with a damaged disk.
    @exclusivity(unchecked) var detected: [Halt] = []
    @exclusivity(unchecked) var scheduledFaults: [Fault] = []
    @exclusivity(unchecked) var roleScript: RoleScript?

    @exclusivity(unchecked) var violation: InvariantViolation?
    @exclusivity(unchecked) var halts: [Halt] = []
    @exclusivity(unchecked) var liveness = Liveness.notChecked("the run ended before the faults were healed")
    @exclusivity(unchecked) @usableFromInline var coverage = Coverage()
    @exclusivity(unchecked) @usableFromInline var steps = UInt64(0)
    @exclusivity(unchecked) var answered = 0
    @exclusivity(unchecked) var failed = 0
    @exclusivity(unchecked) var indeterminate = 0
    @exclusivity(unchecked) var answerTimes = AnswerTimes()
    @exclusivity(unchecked) var fingerprint = UInt64(0xCBF2_9CE4_8422_2325)
    @exclusivity(unchecked) @usableFromInline var meter = CostMeter()

    @usableFromInline
    init(
        options: SimulationOptions, world: FaultWorld, system: any AnySystemUnderTest, stepNode: @escaping NodeStep,
        stepClient: @escaping ClientStep
    ) {
        precondition(options.nodes > 0 && options.nodes <= UInt16.max, "between 1 and 65,535 nodes can be simulated")
        precondition(options.clients > 0 && options.usersPerClient > 0, "a run needs a client with a user")
        let options = world.bounded(options)
        self.options = options
        self.world = world
        self.system = system
        self.stepNode = stepNode
        self.stepClient = stepClient
        (load, isMeasured) = (options.load, options.load != nil)
        members = options.members
        let root = SeededGenerator(seed: options.seed)
        self.root = root
        let places = 0..<options.clients * options.nodes
        let (clientStream, regions) = (root.split(2), options.network.regions)
        clientRandom = OwnedArray(places.map { clientStream.split(UInt64($0)) })
        clientDistance = places.map { regions.delay(from: $0 / options.nodes, to: $0 % options.nodes) }
        trace = Trace(limit: options.traceLimit, start: Self.startTime)
        network = options.network
        network.loss = 0
        network.duplication = 0
        network.reordering = 0
        isHealed = Array(repeating: true, count: options.nodes)
        links = LinkTable(count: world.linksOnDemand ? 0 : options.nodes, regions: regions, random: root.split(1))
        paths = OnDemandPaths(count: world.linksOnDemand ? options.nodes : 0, random: root.split(1))
        current = Array(repeating: -1, count: places.count)
        isClientBlocked = Array(repeating: false, count: places.count)
        users = (0..<options.clients * options.usersPerClient).map { User(random: root.split(4).split(UInt64($0))) }
        for client in 0..<options.clients {
            // Clients have perfect clocks unless they take part in the algorithm.
            var random = root.split(11).split(UInt64(client))
            let isExact = options.countsCosts || !world.model.includesClients
            clients.append(SimulatedClient(clock: drawClock(&random, options.clocks, isExact: isExact)))
        }
        setUp()
    }

    private func setUp() {
        for node in members.indices {
            let host = Host(node: node, random: root.split(3).split(UInt64(node)))
            host.clock = drawClock(&host.startRandom, options.clocks, isExact: options.countsCosts)
            host.isStarting = true
            hosts.append(host)
            // When costs are counted, all nodes start before the client, so that it stays with its preferred node.
            let delay = host.startRandom.below(UInt64(1_000_000))
            queue.push(.start, at: options.countsCosts ? now : now + delay, target: node, payload: 0)
        }
        for client in clients.indices { startClient(client) }
        queue.push(.phaseEnd, at: now + options.livenessLimitNanoseconds, target: 0, payload: Phase.prologue.rawValue)
        if system.prologueCount == 0 { beginChaos() } else { scheduleUser(0, after: 0) }
    }

    func run() {
        while phase != .finished, violation == nil, let event = queue.pop() {
            now = event.time
            fingerprint =
                (fingerprint ^ now ^ UInt64(event.payload) << 32 ^ UInt64(event.kind.rawValue) << 56
                    ^ UInt64(event.target) << 40) &* 0x9E37_79B9_7F4A_7C15
            fingerprint ^= fingerprint >> 29
            handle(event)
            if steps >= options.stepLimit {
                liveness = .notChecked("the step limit of \(options.stepLimit) was reached")
                break
            }
        }
        finish()
    }

    @inline(__always)
    func handle(_ event: Event) {
        let target = Int(event.target)
        if pausedClients > 0, isSetAside(event) { return }
        switch event.kind {
        case .message: arrive(event.payload, at: target)
        case .nodeTimer: nodeTimer(target, event.payload)
        case .pass: runPass(target)
        case .synced: syncDone(target, incarnation: event.payload)
        case .lie: lie(target, incarnation: event.payload)
        case .snapshotRead: snapshotRead(target, event.payload)
        case .unstall: unstall(Int(event.payload))
        case .request: requestArrived(event.payload)
        case .response: responseArrived(event.payload)
        case .clientTimer: clientTimer(target, event.payload)
        case .user: userGoesOn(Int(event.payload))
        case .start: start(target)
        case .connect: connect(target, Int(event.payload))
        case .linkDown: noticeLinkDown(target, Int(event.payload))
        case .clientConnect: clientConnect(Int(event.payload))
        case .clientDown: clientNoticesEnd(Int(event.payload))
        case .clientGone: nodeNoticesEnd(Int(event.payload))
        case .strike: strike(event.payload)
        case .fault where target == Self.roleScriptTarget: applyRoleFault()
        case .fault: apply(scheduledFaults[Int(event.payload)], isScheduled: true)
        case .crash: crashNow(target, incarnation: event.payload)
        case .settle: compareReplicas()
        case .phaseEnd: phaseTimeIsUp(event.payload)
        case .clientStart: startClient(target)
        case .wake: if phase == .chaos { load?.advance(SimulatedRun(engine: self)) }
        case .served: requestServed(event.payload, at: target)
        }
    }

    /// Ends the run with a violation. Only the first violation is recorded.
    @usableFromInline
    func violate(_ name: String, _ message: String) {
        guard violation == nil else { return }
        violation = InvariantViolation(name: name, message: message, step: steps)
        if trace.isOn { trace.add(now, .violation, "\(name): \(message)") }
    }

    /// Ends the run because a goal wasn't reached in time.
    func miss(_ goal: String, _ message: String) {
        guard violation == nil else { return }
        violate(goal, message)
        violation?.isOfProgress = true
    }

    /// Calls `body` with a node's host, without counting a reference. Hosts live as long as the engine.
    @inlinable @inline(__always)
    func withHost(_ index: Int, _ body: (Host) -> Void) {
        Unmanaged.passUnretained(hosts[index])._withUnsafeGuaranteedRef(body)
    }

    @usableFromInline
    func time(ofNode index: Int) -> Now { hosts[index].clock.now(now) }

    @usableFromInline
    func time(ofClient index: Int) -> Now { clients[index].clock.now(now) }

    func drawLinkDelay(_ direction: Int) -> UInt64 {
        if options.countsCosts { return CostMeter.delayNanoseconds }
        let delay = drawDelay(&links.random[direction], links.distance[direction])
        guard measured.hasSlowLinks else { return delay }
        return delay
            + addedDelay(from: direction / members.count, to: direction % members.count, &links.random[direction])
    }

    /// Draws a message delay for the client-node pair with this index.
    func drawClientDelay(_ place: Int) -> UInt64 {
        if options.countsCosts { return CostMeter.delayNanoseconds }
        let delay = drawDelay(&clientRandom[place], clientDistance[place])
        guard measured.hasSlowLinks else { return delay }
        return delay + addedDelay(from: place / members.count, to: place % members.count, &clientRandom[place])
    }

    func drawDelay(_ random: inout SeededGenerator, _ distance: UInt64) -> UInt64 {
        let drawn = network.delay.draw(&random)
        guard distance > 0 else { return drawn }
        let jitter = random.exponential(mean: Double(distance) * network.regions.jitter)
        return drawn &+ distance &+ UInt64(jitter)
    }
}

/// Draws a clock with errors within the options' bounds. Exact clocks have no offset.
func drawClock(_ random: inout SeededGenerator, _ options: ClockOptions, isExact: Bool) -> SimulatedClock {
    if isExact { return SimulatedClock() }
    let offset = random.below(UInt64.seconds(1_000))
    let drift = Int64(random.below(2 * options.driftPartsPerMillion + 1)) - Int64(options.driftPartsPerMillion)
    let error = Int64(random.below(2 * options.skewNanoseconds + 1)) - Int64(options.skewNanoseconds)
    return SimulatedClock(offset: offset, drift: drift, wallError: error)
}
