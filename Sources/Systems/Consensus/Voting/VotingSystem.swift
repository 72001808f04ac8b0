import KeyValue
import ProtocolKit
import Verification

/// The registers' options, and how votes are given and counted.
private struct VotingOptions: SystemOptions {
    /// Votes of each node; nil for one each.
    let weights: [Int]?
    /// The read and write quorums in votes; a nil quorum is derived from the other.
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
            "write-back", default: false, "reads store their value on a write quorum before returning")
        var registers = RegisterOptions(&options)
        registers.reads = writesBack ? .writeBackUnlessAgreed : .neverWriteBack
        registers.fault = options.plantedFault(among: [
            .countRepresentatives, .narrowRead, .narrowWrite, .ownVersion, .skipSync, .acknowledgeBeforeQuorum,
            .overwriteNewer, .staleWriteBack, .forgetWriter, .staleAnswers, .readOvertakesWrite,
        ])
        self.registers = registers
    }
}

/// The catalogue entry for Gifford's weighted voting over registers.
///
/// Gifford relies on a transactional file system, whose locks order writes and make read-modify-write atomic. This
/// implementation has no locks and distinguishes concurrent versions by writer
/// (``RegisterTag``). The register is therefore regular, not atomic: during a write, one read may return the new value
/// and a later read the old one. With `write-back=on`, a read first stores its value on a write quorum, as in Attiya,
/// Bar-Noy & Dolev, which makes the register atomic.
///
/// A representative with weight 0 is *weak* (section 2.5). It is in no quorum and receives no queries or stores. It
/// coordinates its own clients' operations and caches the values that they read, so unchanged values aren't transferred
/// again.
public struct VotingSystem: ClusterSystem {
    /// A representative that also acts as coordinator.
    public typealias Node = RegisterReplica
    /// A client of one representative.
    public typealias Client = KeyValueClient<Node>
    public typealias ProvidedService = KeyValueService

    private let options: VotingOptions

    public static let descriptor = SystemDescriptor(
        name: "voting", family: .consensus,
        summary: "registers over weighted quorums: regular, or atomic with write-back",
        source: "Gifford 1979", options: VotingOptions.self, defaultNodes: 3, nodeRange: 1...9
    ).noting(.voting)

    /// The system with the given options.
    ///
    /// - Throws: ``OptionError`` for invalid options, including quorums that don't intersect.
    public init(options: VariantOptions, mutation: String? = nil) throws(OptionError) {
        self.options = try VotingOptions(options, mutation: mutation, for: Self.descriptor)
        if let weights = self.options.weights { try check(nodes: weights.count) }
    }

    /// Checks that the quorums intersect for this number of nodes.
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

    /// Tolerates failures as long as the remaining votes form a read and a write quorum.
    ///
    /// The tolerated count assumes that the heaviest nodes fail; larger sets of lighter nodes may fail too. A
    /// representative that lost its disk answers no queries until it has copied the others' state.
    public func faultModel(nodes: Int) -> FaultModel {
        guard let assignment = try? assignment(nodes: nodes) else { return FaultModel(tolerated: 0) }
        let spare = assignment.total - max(assignment.read, assignment.write)
        let votes = assignment.votes
        var lost = 0
        let tolerated = votes.sorted(by: >).prefix { votes in
            lost += votes
            return lost <= spare
        }.count
        // There are few enough nodes to enumerate every subset.
        let sets = (0..<1 << nodes).map { set in Set((0..<nodes).filter { set >> $0 & 1 == 1 }) }
        let larger = sets.filter { set in
            set.count > tolerated && set.count < nodes && set.reduce(0) { $0 + votes[$1] } <= spare
        }
        let largest = larger.filter { set in !larger.contains { set.isStrictSubset(of: $0) } }
        return FaultModel(tolerated: min(tolerated, nodes - 1), largerSets: largest, replacesNodes: true)
    }

    /// Creates a representative, which halts on start if the quorums don't intersect.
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

    /// Creates a client, which picks its node by its number.
    public func makeClient(
        number: Int, members: [NodeID], preferred: NodeID, timeoutNanoseconds: UInt64
    ) -> Client {
        KeyValueClient(
            members: members, preferred: members[number % members.count], timeoutNanoseconds: timeoutNanoseconds)
    }

    /// Regular, or linearizable with write-back.
    public var promise: ConsistencyModel { options.registers.reads == .neverWriteBack ? .regular : .linearizable }

    public static var operationKinds: [String] { ["get", "put"] }

    /// The costs according to section 3 of the paper, if the first node coordinates and V other nodes have votes.
    ///
    /// A phase asks all V in parallel and waits for its quorum. That takes 2V messages and 2 delays, or none if the
    /// coordinator's own votes suffice.
    ///
    /// - A read only collects r votes. If the coordinator's weight is at least r, as with read-one-write-all, it costs
    ///   only the client's 2 delays.
    /// - A write queries w votes, which include the latest version since 2w exceeds the total, and then stores at w
    ///   votes. It always sends stores to all V, but waits only for the local disk if the coordinator's weight
    ///   suffices. All nodes write in parallel: 1 sync delay.
    /// - A read with write-back stores its value unless w of the collected votes hold it durably. If all replicas
    ///   agree, every collected vote counts, and the write-back needs no sync.
    public func costs(nodes: Int) -> [OperationCost] {
        guard let assignment = try? assignment(nodes: nodes) else { return [] }
        let others = assignment.voters.filter { $0 != 0 }
        let own = assignment.votes[0]
        func delays(_ quorum: Int) -> Int { own >= quorum ? 0 : 2 }
        func queryMessages(_ quorum: Int) -> Int { own >= quorum ? 0 : 2 * others.count }

        // With equal delays, replies arrive in node order.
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
