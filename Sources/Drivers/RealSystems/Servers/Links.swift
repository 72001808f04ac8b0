import LoopbackRuntime
import ProtocolKit

/// The cuts and delays of the links among the members of a managed cluster and their clients.
struct Links {
    struct Direction: Hashable {
        let from: Int
        let to: Int
    }

    /// The number that stands for any client.
    static let client = -1
    /// The number that stands for a process of unknown origin. It may be any member's, so every cut holds for it.
    static let stranger = -2

    /// The number that stands for one of the ``Adapters``.
    static func adapter(at place: Int) -> Int { -3 - place }

    /// Whether a number stands for an adapter that has a member's address as its own.
    static func isAdapter(_ number: Int, of member: Int, among members: Int) -> Bool {
        number <= adapter(at: 0) && (adapter(at: 0) - number) % members == member
    }

    static func isClient(_ number: Int) -> Bool { number < 0 && number != stranger }

    /// The directions in which nothing passes.
    var cuts: Set<Direction> = []
    var surroundings = Surroundings()
    /// The delays that faults add to the messages between members, in nanoseconds.
    var delays: [Direction: UInt64] = [:]

    func isCut(from: Int, to: Int) -> Bool {
        guard !cuts.isEmpty else { return false }
        if from == Self.stranger { return cuts.contains { $0.to == to } }
        if to == Self.stranger { return cuts.contains { $0.from == from } }
        return cuts.contains(Direction(from: from, to: to))
    }

    /// Whether any link is cut or slow.
    var isImpaired: Bool { !cuts.isEmpty || !delays.isEmpty || surroundings.hasSlowLinks }

    /// Whether the link between two members is cut or slow in either direction.
    func isImpaired(between first: Int, _ second: Int) -> Bool {
        let both = [Direction(from: first, to: second), Direction(from: second, to: first)]
        return surroundings.hasSlowLinks || both.contains { cuts.contains($0) || delays[$0] ?? 0 > 0 }
    }

    func lag(from: Int, to: Int) -> LinkLag {
        var lag = LinkLag(surroundings, from: 0, to: 0, isBetweenNodes: !Self.isClient(from) && !Self.isClient(to))
        let added =
            from == Self.stranger
            ? delays.filter { $0.key.to == to }.values.max() : delays[Direction(from: from, to: to)]
        lag.nanoseconds += added ?? 0
        return lag
    }
}

/// Carries the traffic between the members of a managed cluster.
protocol LinkKeeper: Sendable {
    func change(_ change: @escaping @Sendable (inout Links) -> Void)
    func stop()

    /// What it has seen so far; nil if members have no other way to each other.
    var evidence: LinkEvidence? { get }
}

/// Shows whether cuts and delays have reached the traffic that they were meant for.
struct LinkEvidence {
    /// A member and another that it has reached in a way that can't be cut.
    var bypass: (Int, Int)?
    /// Why a cut or a delay couldn't be made.
    var failure: String?
    private(set) var linksMembers = false
    /// Whether an adapter has reached another node than its own, as a library for independent servers does.
    private(set) var linksAdapters = false
    /// Whether a cut has separated only members that sent each other nothing.
    var hasIdleCut = false
    /// Whether the relay has held all traffic up for a while, because it was overloaded.
    var hasLagged = false
    /// Says that traffic was lost or held back which the plan may not have meant.
    var mishap: String?

    mutating func noteTraffic(from sender: Int, to member: Int, among members: Int) {
        guard member >= 0, sender != member, sender != Links.client else { return }
        guard !Links.isAdapter(sender, of: member, among: members) else { return }
        if Links.isClient(sender) { linksAdapters = true } else { linksMembers = true }
    }
}
