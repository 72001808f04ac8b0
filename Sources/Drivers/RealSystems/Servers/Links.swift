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
        var lag = LinkLag(surroundings, from: 0, to: 0, isBetweenNodes: min(from, to) != Self.client)
        lag.nanoseconds += delays[Direction(from: from, to: to)] ?? 0
        return lag
    }
}

/// Carries the traffic between the members of a managed cluster.
protocol LinkKeeper: Sendable {
    func change(_ change: @escaping @Sendable (inout Links) -> Void)
    func stop()
}
