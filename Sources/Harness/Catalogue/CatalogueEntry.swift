import ProtocolKit
import Records

/// One system that can be measured, whatever its kind.
public struct CatalogueEntry: Sendable {
    package var descriptor: SystemDescriptor
    package var service: ServiceFacts
    /// The kind of subject, which decides how it is measured.
    package let subject: PlannedTrial.Subject
    /// Starts nodes and drives a load on them; nil for subjects without nodes that exchange messages.
    package let cluster: ClusterEntry?
    /// Drives a load on servers, including external ones; nil for subjects without servers.
    let client: ClusterEntry?
    package let aliases: [String]
    /// Runs a trial on the system; nil for a system that can only be planned.
    package let run: TrialRun?
    private let check: @Sendable (VariantOptions) throws(OptionError) -> Void

    /// A system whose nodes exchange messages.
    public init(cluster: ClusterEntry) {
        descriptor = cluster.descriptor
        service = cluster.service
        subject = .cluster
        self.cluster = cluster
        client = cluster
        aliases = []
        run = { try cluster.run($0, $1) }
        check = { options throws(OptionError) in try cluster.checkOptions(options, nil) }
    }

    /// An entry for external servers, known by any of these names and driven by the clients of `client`.
    package init(elsewhere descriptor: SystemDescriptor, aliases: [String], client: ClusterEntry) {
        self.descriptor = descriptor
        service = client.service
        subject = .external
        cluster = nil
        self.client = client
        self.aliases = aliases
        run = { try client.run($0, $1) }
        check = { options throws(OptionError) in try descriptor.check(options) }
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
        cluster = nil
        client = nil
        aliases = []
        self.run = run
        if let check {
            self.check = check
        } else {
            self.check = { options throws(OptionError) in try descriptor.check(options) }
        }
    }

    package func checkOptions(_ options: VariantOptions) throws(OptionError) { try check(options) }
}

/// The operations of a service, as scenarios need to know them.
package struct ServiceFacts: Sendable, Hashable, Codable {
    /// The service's name: `key-value`, `lock`, `bank` ...
    package var name: String
    /// The kinds of operation, each with rows of its own.
    package var kinds: [String]
    package var defaultMix: String

    /// The operations on a lock among threads: `acquire` takes it exclusively, `read` shares it with other readers if
    /// the lock supports that.
    package static let threadLock = ServiceFacts(
        name: "thread-lock", kinds: ["acquire", "read"], defaultMix: "acquire")
    /// The operations on a stack among threads: an update is a push or a pop.
    package static let threadStack = ServiceFacts(name: "thread-stack", kinds: ["update"], defaultMix: "update")
    package static let placement = ServiceFacts(name: "placement", kinds: ["lookup"], defaultMix: "lookup")
}
