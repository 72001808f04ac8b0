import InputFiles
import Deployments
import Records

/// An outside system whose running servers `coordbench doctor` can examine.
package protocol InspectableSystem {
    /// Reaches the servers under `--connect`. It asks nothing yet.
    func inspector(_ request: DeploymentRequest) throws -> any Inspector
}

/// Asks a product's running servers about their state, and changes no data. One thread at a time uses it.
package protocol Inspector: AnyObject, Sendable {
    var rules: HealthRules { get }
    /// Asks every member for its state, and times a read on it. It is cheap, and takes at most a few seconds.
    func look() -> ClusterLook
    /// The system that the last look has found instead of this product; nil if there is none.
    var otherSystem: String? { get }
    /// Judges what only this product has, such as its space and its settings. It is called before the load and after it.
    func findings(on look: ClusterLook) -> [HealthFinding]
    /// The things that ``findings(on:)`` had no way to judge, each in a few words.
    func unexamined(in look: ClusterLook) -> [String]
    /// Lets looks compare hashes of all data, however much there is.
    func allowFullHash() throws
    /// The options with which the system's load reaches the servers.
    var loadOptions: [String] { get }
    /// Measures the delays that an election timeout must cover.
    func delays() throws -> ClusterDelays
}

extension Inspector {
    package var loadOptions: [String] { [] }
    package var otherSystem: String? { nil }

    package func allowFullHash() throws {
        throw ScenarioError("\(rules.product) has no such hash; leave it out", at: .commandLine("--hash"))
    }

    /// Throws if a member is down or in trouble, even one that isn't under `--connect`.
    ///
    /// - Parameter areLinked: false for independent servers, which needn't agree.
    package func admitDrill(areLinked: Bool) throws {
        let first = look()
        guard first.isReached else { return }
        // Some products learn of the other members with their findings.
        _ = findings(on: first)
        let second = look()
        if areLinked,
            let split = Disagreement.all(among: second.views).first(
                where: Disagreement.all(among: first.views).contains)
        {
            throw DeploymentError(
                "\(split.words), so a drill could stop the cluster; repair that first, or add --allow-harm")
        }
        guard let odd = second.members.first(where: { $0.isDown || $0.trouble != nil }) else { return }
        throw DeploymentError(
            "\(odd.name) \(odd.trouble ?? "is down"), so a drill could stop the cluster; repair that first, or add --allow-harm"
        )
    }

    package func delays() throws -> ClusterDelays {
        throw DeploymentError("\(rules.product) doesn't show the delays between its members")
    }
}

/// The limits by which all products are judged alike.
package struct HealthRules: Sendable {
    /// The source of a limit that the product's makers don't give.
    package static let own = "coordbench's own"

    let product: String
    /// The time from which a request is slow, in nanoseconds, and the source of that limit.
    let slow: (nanoseconds: UInt64, source: String)

    /// The words in an error of the load by which a server denies a right, in any case.
    private let denial: String
    /// The words in an error of the load by which the driver has found servers of different clusters.
    let split: String?

    package init(
        product: String, slowMilliseconds: UInt64, source: String, denial: String = "permission", split: String? = nil
    ) {
        self.product = product
        slow = (slowMilliseconds * 1_000_000, source)
        self.denial = denial
        self.split = split
    }

    func isDenial(_ error: String) -> Bool { error.lowercased().contains(denial.lowercased()) }
}

/// The delays of a running cluster, in nanoseconds.
package struct ClusterDelays: Sendable {
    package let voters: Int
    /// The longest median round trip from the leader to a member, and how much longer a slow one takes.
    package let roundTrip: (median: UInt64, spread: UInt64)
    /// The mean and the 99.9th percentile of the slowest member's syncs; nil if they aren't shown.
    package let syncs: (mean: UInt64, slow: UInt64)?

    package init(voters: Int, roundTrip: (median: UInt64, spread: UInt64), syncs: (mean: UInt64, slow: UInt64)?) {
        (self.voters, self.roundTrip, self.syncs) = (voters, roundTrip, syncs)
    }
}
