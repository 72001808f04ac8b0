import KeyValue
import ProtocolKit
import Verification

/// The registers' options, and how votes are given and counted.
private struct VotingOptions: SystemOptions {
    /// Votes of each node; nil for one each.
    let weights: [Int]?
    /// Votes of a read and of a write; nil for what follows from the other.
    let read: Int?
    let write: Int?
    let registers: RegisterOptions

    init(_ options: inout OptionReader) {
        weights = options.integers(
            "weights", 0...99, or: "equal", "votes of each node; 0 makes a weak representative")
        let read = options.integer("r", 0...891, default: 0, "votes of a read; 0: as few as w allows, or a majority")
        let write = options.integer("w", 0...891, default: 0, "votes of a write; 0: as few as r allows, or a majority")
        (self.read, self.write) = (read == 0 ? nil : read, write == 0 ? nil : write)
        let writesBack = options.toggle(
            "write-back", default: false, "reads leave a write quorum with what they return")
        var registers = RegisterOptions(&options)
        registers.reads = writesBack ? .writeBackUnlessAgreed : .neverWriteBack
        registers.fault = options.plantedFault(among: [
            .countRepresentatives, .narrowRead, .narrowWrite, .ownVersion, .skipSync, .acknowledgeBeforeQuorum,
            .overwriteNewer, .staleWriteBack, .forgetWriter, .staleAnswers, .readOvertakesWrite,
        ])
        self.registers = registers
    }
}

/// Gifford's weighted voting over registers: the catalogue's entry.
///
/// Gifford's representatives live under a transactional file system, whose locks order the writes and make a read and a
/// later write one action. Here there are no locks: versions of concurrent writes are told apart by their writer
/// (``RegisterTag``), and the register is regular, not atomic: while a write is under way, one read may return its value
/// and a later one the value before. With `write-back=on` a read leaves a write quorum with what it returns, as in
/// Attiya, Bar-Noy & Dolev, and the register is atomic.
///
/// A representative with weight 0 is *weak* (section 2.5): it counts for nothing, others don't ask or tell it, but it
/// coordinates its clients' operations and keeps what they have read, so that a read through it moves no value that it
/// has already.
public struct VotingSystem: ClusterSystem {
    /// A representative that coordinates, too.
    public typealias Node = RegisterReplica
    /// A client of one representative.
    public typealias Client = KeyValueClient<Node>
    /// What clients do.
    public typealias ProvidedService = KeyValueService

    private let options: VotingOptions

    /// Name, source and options.
    public static let descriptor = SystemDescriptor(
        name: "voting", family: .consensus,
        summary: "registers over weighted quorums: regular, or atomic with write-back",
        source: "Gifford 1979", options: VotingOptions.self, defaultNodes: 3, nodeRange: 1...9)

    /// The system with a user's choice of options.
    ///
    /// - Throws: ``OptionError`` also where quorums of the given weights don't meet.
    public init(options: VariantOptions, mutation: String? = nil) throws(OptionError) {
        self.options = try VotingOptions(options, mutation: mutation, for: Self.descriptor)
        if let weights = self.options.weights { try check(nodes: weights.count) }
    }

    /// Whether the quorums of so many nodes meet.
    public func check(nodes: Int) throws(OptionError) {
        do throws(VoteAssignment.Misfit) {
            _ = try assignment(nodes: nodes)
        } catch {
            throw .unsuitable("\(error)", system: Self.descriptor.name)
        }
    }

    private func assignment(nodes: Int) throws(VoteAssignment.Misfit) -> VoteAssignment {
        let votes = options.weights ?? Array(repeating: 1, count: nodes)
        guard votes.count == nodes else { throw .count(weights: votes.count, nodes: nodes) }
        let assignment = try VoteAssignment(votes: votes, read: options.read, write: options.write)
        switch options.registers.fault {
        case .narrowRead:
            return VoteAssignment(
                unchecked: votes, read: max(1, assignment.total - assignment.write), write: assignment.write)
        case .narrowWrite:
            let write = max(1, assignment.total / 2)
            return VoteAssignment(unchecked: votes, read: assignment.total + 1 - write, write: write)
        default: return assignment
        }
    }

    /// The others must have the votes to read and to write: so many may fail that those with the most votes may be among
    /// them, and more of those with few. A representative that has lost its disk answers no query until the others have
    /// told it what they hold.
    public func faultModel(nodes: Int) -> FaultModel {
        guard let assignment = try? assignment(nodes: nodes) else { return FaultModel(tolerated: 0) }
        let spare = assignment.total - max(assignment.read, assignment.write)
        let votes = assignment.votes
        var lost = 0
        let tolerated = votes.sorted(by: >).prefix { votes in
            lost += votes
            return lost <= spare
        }.count
        // Of the few nodes that there can be every set is looked at.
        let sets = (0..<1 << nodes).map { set in Set((0..<nodes).filter { set >> $0 & 1 == 1 }) }
        let larger = sets.filter { set in
            set.count > tolerated && set.count < nodes && set.reduce(0) { $0 + votes[$1] } <= spare
        }
        let largest = larger.filter { set in !larger.contains { set.isStrictSubset(of: $0) } }
        return FaultModel(tolerated: min(tolerated, nodes - 1), largerSets: largest, replacesNodes: true)
    }

    /// A representative before its start. Where the quorums of so many nodes don't meet it halts at its start.
    public func makeNode(_ id: NodeID, members: [NodeID]) -> Node {
        do throws(VoteAssignment.Misfit) {
            return RegisterReplica(
                id: id, members: members, assignment: try assignment(nodes: members.count), options: options.registers)
        } catch {
            return RegisterReplica(
                id: id, members: members, assignment: VoteAssignment(majorityOf: members.count),
                options: options.registers,
                misfit: "\(error)")
        }
    }

    /// A client before its start. Clients choose their nodes by their numbers.
    public func makeClient(
        number: Int, members: [NodeID], preferred: NodeID, timeoutNanoseconds: UInt64
    ) -> Client {
        KeyValueClient(
            members: members, preferred: members[number % members.count], timeoutNanoseconds: timeoutNanoseconds)
    }

    /// Regular, or linearizable with write-back.
    public var promise: ConsistencyModel { options.registers.reads == .neverWriteBack ? .regular : .linearizable }

    /// Reads and writes.
    public static var operationKinds: [String] { ["get", "put"] }

    /// By the paper (section 3), for operations that the first node coordinates, with V other nodes that have votes. A
    /// phase that must collect q votes asks all V at once and waits for as many as it takes: 2V messages and 2 delays, or
    /// nothing where the coordinator's own votes are enough.
    ///
    /// - A read collects r votes, and that is all. With r no higher than the own weight it costs the client's 2 delays
    ///   only: what read-one-write-all is for.
    /// - A write collects the versions of w votes, which has the last version among them since 2w exceeds the number of
    ///   votes, and stores at w votes. The stores go to all V in any case; the coordinator waits for nothing but its own
    ///   disk where its weight is enough. All write at the same time: 1 sync delay.
    /// - A read with write-back stores what it has read unless w of the votes collected hold it durably; when all agree
    ///   these are all votes collected. What it brings is durable everywhere already: no sync.
    public func costs(nodes: Int) -> [OperationCost] {
        guard let assignment = try? assignment(nodes: nodes) else { return [] }
        let others = assignment.voters.filter { $0 != 0 }
        let own = assignment.votes[0]
        func delays(_ quorum: Int) -> Int { own >= quorum ? 0 : 2 }
        func queryMessages(_ quorum: Int) -> Int { own >= quorum ? 0 : 2 * others.count }

        // Answers come in the order of the nodes where all take equally long.
        var collected = own
        for place in others where collected < assignment.read { collected += assignment.votes[place] }
        let writesBack = options.registers.reads != .neverWriteBack && collected < assignment.write
        return [
            OperationCost(
                kind: "get", messageDelays: 2 + delays(assignment.read) + (writesBack ? delays(assignment.write) : 0),
                messages: queryMessages(assignment.read) + (writesBack ? 2 * others.count : 0), syncDelays: 0,
                syncs: 0),
            OperationCost(
                kind: "put", messageDelays: 2 + 2 * delays(assignment.write),
                messages: queryMessages(assignment.write) + 2 * others.count, syncDelays: 1, syncs: others.count + 1,
                disksBusy: others.count + 1),
        ]
    }

    /// The properties that make the register regular, or atomic.
    public static var invariants: [InvariantCheck<Node>] { RegisterReplica.invariants }
}
