import ProtocolKit

/// The options of proof of work.
struct MiningOptions: SystemOptions {
    let blockNanoseconds: UInt64
    /// The interval at which a miner repeats its announcements and requests.
    let tickNanoseconds: UInt64
    let blockPayments: Int
    let depth: Int
    let strategy: Attack.Strategy
    let attackerShare: Double
    let gamma: Double
    let fault: MiningFault?

    init(_ options: inout OptionReader) {
        let interval = options.time(
            "block-ms", 1...3_600_000, default: 20, following: .pause,
            "mean time between blocks, of all miners together")
        blockNanoseconds = .milliseconds(UInt64(interval))
        tickNanoseconds = options.pace().timeout(.milliseconds(100))
        blockPayments = options.integer(
            "batch", 1...MinedBlock.mostPayments, default: 4_096, "most payments in a block")
        depth = options.integer(
            "depth", 1...Confirmation.mostHeaders, default: 6, "blocks that confirm a payment, its own included")
        strategy = options.choice("attack", default: .none, "what the last node does with its blocks")
        attackerShare =
            Double(options.integer("attacker", 1...90, default: 30, "the attacker's percentage of the hash rate")) / 100
        gamma =
            Double(
                options.integer(
                    "gamma", 0...100, default: 0,
                    "percentage of ties in which an honest miner takes the attacker's block"))
            / 100
        fault = options.plantedFault()
    }

    func isAttacker(_ miner: UInt16, nodes: Int) -> Bool { strategy != .none && Int(miner) == nodes - 1 }

    /// A node's share of the hash rate. The honest miners have equal shares.
    func share(of node: NodeID, nodes: Int) -> Double {
        guard strategy != .none, nodes > 1 else { return 1 / Double(nodes) }
        return Int(node.rawValue) == nodes - 1 ? attackerShare : (1 - attackerShare) / Double(nodes - 1)
    }
}

/// Planted faults that each disable one rule, to test the checkers.
enum MiningFault: String, PlantedFault {
    case spendTwice = "spend-twice: a chain spends a coin once"
    case keepShorterChain = "keep-shorter-chain: a miner changes to a longer chain, though it abandons blocks"
}

/// The catalogue entry for payments on a chain of proof of work (``Miner``).
public struct ProofOfWorkSystem: ClusterSystem {
    /// An honest miner, or the attacker.
    public typealias Node = Miner
    /// A client that checks proofs.
    public typealias Client = PaymentClient
    public typealias ProvidedService = PaymentService

    private let options: MiningOptions

    public static let descriptor = SystemDescriptor(
        name: "proof-of-work", family: .consensus,
        summary: "ledger of payments: the longest chain, with mining as a random process",
        source: "Nakamoto 2008; Eyal & Sirer 2014", options: MiningOptions.self, defaultNodes: 3, nodeRange: 1...64
    ).noting(.proofOfWork)

    public init(options: VariantOptions, mutation: String? = nil) throws(OptionError) {
        self.options = try MiningOptions(options, mutation: mutation, for: Self.descriptor)
        if self.options.strategy == .none, let name = ["attacker", "gamma"].first(where: { options[$0] != nil }) {
            throw .unsuitable(
                "\(name) has no effect without attack=double-spend or attack=selfish", system: Self.descriptor.name)
        }
        try CryptoLibrary.require(for: Self.descriptor.name)
    }

    /// Checks that an attacker has an honest miner beside it.
    public func check(nodes: Int) throws(OptionError) {
        guard options.strategy != .none, nodes < 2 else { return }
        throw .unsuitable("an attack needs at least 2 nodes", system: Self.descriptor.name)
    }

    /// Creates a miner that hasn't started yet.
    public func makeNode(_ id: NodeID, members: [NodeID]) -> Node {
        Miner(id: id, nodes: members.count, options: options)
    }

    /// Creates a client that hasn't started yet. The clients are spread over the honest miners.
    public func makeClient(number: Int, members: [NodeID], preferred: NodeID, timeoutNanoseconds: UInt64) -> Client {
        let honest = options.strategy == .none || members.count == 1 ? members : members.dropLast()
        return PaymentClient(
            members: honest, preferred: honest[number % honest.count], depth: options.depth,
            timeoutNanoseconds: timeoutNanoseconds)
    }

    /// `miner` or `attacker`.
    public func role(of node: NodeID, nodes: Int) -> String? {
        options.isAttacker(UInt16(node.rawValue), nodes: nodes) ? "attacker" : "miner"
    }

    /// A confirmed payment stays, as long as no reorganisation is as deep as its confirmations.
    public var promise: PaymentPromise { PaymentPromise(depth: options.depth) }

    /// A payment waits for timers, so it has no cost to state.
    public func costs(nodes: Int) -> [OperationCost] { [] }

    /// Blocks must spread much faster than they are found.
    public func faultModel(nodes: Int) -> FaultModel {
        FaultModel(tolerated: (nodes - 1) / 2, delays: .bounded)
    }

    /// Blocks that take longer than the simulator's messages, and the faults that expose each planted fault.
    public static func circumstances(for mutation: String?) -> Circumstances {
        switch MiningFault(named: mutation) {
        case nil: ["options block-ms=100", "timeout 5s", "operations 100"]
        case .spendTwice: ["workload pay=1,pay-again=1"]
        case .keepShorterChain: ["options block-ms=20", "messages constant 3ms"]
        }
    }

    /// The property that is checked after every step.
    public static var invariants: [InvariantCheck<Node>] { [InvariantCheck(resting: CommonPrefix())] }
}
