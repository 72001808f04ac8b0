import ProtocolKit
import Records

/// One system that can be measured, whatever its kind.
public struct CatalogueEntry: Sendable {
    package var descriptor: SystemDescriptor
    package var service: ServiceFacts
    /// The kind of subject, which decides how it is measured.
    package let subject: PlannedTrial.Subject
    /// Starts nodes and drives a load on them; nil for subjects without nodes that exchange messages.
    package private(set) var cluster: ClusterEntry?
    /// Drives a load on servers, including external ones; nil for subjects without servers.
    private(set) var client: LoadEntry?
    package private(set) var aliases: [String] = []
    /// Runs a trial on the system; nil for a system that can only be planned.
    package let run: TrialRun?
    private let check: @Sendable (VariantOptions) throws(OptionError) -> Void

    /// A system whose nodes exchange messages.
    public init(cluster: ClusterEntry) {
        var client = cluster.load
        client.deploy = { if $1.plan.subject.startsNodes { try LocalNodes(cluster, $1) } else { try RedisServers($1) } }
        self.init(cluster.descriptor, subject: .cluster, client: client, cluster: cluster) {
            options throws(OptionError) in
            try cluster.checkOptions(options, nil)
        }
        self.cluster = cluster
    }

    /// A system that is reached over sockets, and is known by its name and these aliases.
    package init(
        _ descriptor: SystemDescriptor, subject: PlannedTrial.Subject, aliases: [String] = [], client: LoadEntry,
        cluster: ClusterEntry? = nil,
        check: (@Sendable (VariantOptions) throws(OptionError) -> Void)? = nil
    ) {
        self.init(
            descriptor: descriptor, service: client.service, subject: subject,
            run: { plan, environment in
                guard let cluster, plan.runsInSimulator else { return try ClusterTrial.run(client, plan, environment) }
                return try SimulatedTrial.run(cluster, plan, environment)
            }, check: check)
        (self.client, self.aliases) = (client, aliases)
    }

    /// A system without messages.
    ///
    /// - Parameters:
    ///   - run: runs a trial on the system.
    ///   - check: a family's own check of options; if nil, they are checked against the descriptor.
    package init(
        descriptor: SystemDescriptor, service: ServiceFacts, subject: PlannedTrial.Subject,
        run: TrialRun? = nil, check: (@Sendable (VariantOptions) throws(OptionError) -> Void)? = nil
    ) {
        self.descriptor = descriptor
        self.service = service
        self.subject = subject
        self.run = run
        if let check {
            self.check = check
        } else {
            self.check = { options throws(OptionError) in try descriptor.check(options) }
        }
    }

    /// Whether one node at a time leads, with these options and this many nodes.
    package func hasLeader(_ options: VariantOptions, nodes: Int) -> Bool {
        (try? client?.roles(options, nodes))?.hasLeader == true
    }

    /// Whether a trial on servers that coordbench starts counts their elections.
    package func countsElections(_ options: VariantOptions) -> Bool {
        cluster != nil || slowable(options)?.countsElections == true
    }

    /// Whether this many nodes send messages to each other.
    func hasLinks(_ options: VariantOptions, nodes: Int) -> Bool {
        nodes > 1 && (cluster?.hasPeerMessages ?? slowable(options)?.hasLinks(among: nodes) ?? true)
    }

    private func slowable(_ options: VariantOptions) -> (any SlowableSystem)? {
        (try? client?.outside?.system(options)) as? any SlowableSystem
    }

    package func checkOptions(_ options: VariantOptions) throws(OptionError) { try check(options) }
}

/// The operations of a service, as scenarios need to know them.
package struct ServiceFacts: Sendable, Hashable {
    /// The service's name: `key-value`, `lock`, `bank` ...
    package var name: String
    /// The kinds of operation, each with rows of its own.
    package var kinds: [String]
    package var defaultMix: String
    /// The settings that have no effect on the service, although systems of its kind take them.
    package var ignoredSettings: [TrialSetting] = []
    package var profile = ServiceProfile()

    /// The operations on a lock among threads: `acquire` takes it exclusively, `read` shares it with other readers if
    /// the lock supports that.
    package static let threadLock = ServiceFacts(
        name: "thread-lock", kinds: ["acquire", "read"], defaultMix: "acquire", profile: ServiceProfile(work: "grants"))
    /// The operations on a stack among threads: an update is a push or a pop.
    package static let threadStack = ServiceFacts(
        name: "thread-stack", kinds: ["update"], defaultMix: "update", ignoredSettings: [.keyCount, .valueSize, .hold])
    package static let placement = ServiceFacts(name: "placement", kinds: ["lookup"], defaultMix: "lookup")
}
