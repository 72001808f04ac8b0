import Records

/// Servers that differ on one topic at one moment.
struct Disagreement: Equatable {
    /// The claims that are longer than this help no reader.
    private static let longestShown = 60

    let topic: MemberView.Topic
    /// The servers with each claim, from the fewest.
    let camps: [(claim: String, names: [String])]

    /// Compares the views. Each scope gives at most its first topic in dispute.
    static func all(among views: [MemberView]) -> [Disagreement] {
        views.orderedGroups(by: \.scope).compactMap { _, peers in
            MemberView.Topic.allCases.compactMap { Disagreement(on: $0, among: peers) }.first
        }
    }

    private init?(on topic: MemberView.Topic, among views: [MemberView]) {
        let groups = views.orderedGroups { $0.claims[topic] }.compactMap { claim, same in
            claim.map { (claim: $0, names: same.map(\.name)) }
        }
        guard groups.count > 1 else { return nil }
        self.topic = topic
        camps = groups.sorted { $0.names.count < $1.names.count }
    }

    /// A dispute stays the same when a server misses a look.
    static func == (left: Disagreement, right: Disagreement) -> Bool {
        left.topic == right.topic && Set(left.camps.map(\.claim)) == Set(right.camps.map(\.claim))
    }

    var words: String {
        switch topic {
        case .cluster: "they are members of different clusters: \(sides)"
        case .leadership: "\(HealthFinding.few(camps.map { $0.names[0] })) \(camps.count > 2 ? "all" : "both") lead"
        case .members: "they list different members: \(sides)"
        case .leader: "they follow different leaders: \(sides)"
        case .placement: "they differ on which member has which keys: \(sides)"
        }
    }

    var advice: String {
        switch topic {
        case .cluster, .leadership:
            "Check the addresses. If they should be one cluster, stop one side, save its data, and let it join the other."
        case .members, .leader: "Check the addresses, and each server's configuration."
        case .placement: "Clients may be sent in circles. Give the keys in dispute to one member, on every server."
        }
    }

    private var sides: String {
        let showsClaims = camps.allSatisfy { $0.claim.count <= Self.longestShown }
        return camps.prefix(4).map { HealthFinding.few($0.names) + (showsClaims ? " (\($0.claim))" : "") }
            .joined(separator: " against ")
    }
}
