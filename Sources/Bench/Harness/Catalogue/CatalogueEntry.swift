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
    package private(set) var client: LoadEntry?
    package private(set) var aliases: [String] = []
    /// The system file or Maelstrom node, as the user named it; nil for a system of the catalogue.
    package var file: String?
    /// Runs a trial of a system without servers; nil for the others.
    let run: TrialRun?

    /// A system whose nodes exchange messages.
    public init(cluster: ClusterEntry) {
        self.init(cluster.descriptor, subject: .cluster, client: cluster.load)
        self.cluster = cluster
    }

    /// A system that is reached over sockets, and is known by its name and these aliases.
    package init(
        _ descriptor: SystemDescriptor, subject: PlannedTrial.Subject, aliases: [String] = [], client: LoadEntry
    ) {
        self.init(descriptor: descriptor, service: client.service, subject: subject)
        (self.client, self.aliases) = (client, aliases)
    }

    /// A system without messages.
    package init(
        descriptor: SystemDescriptor, service: ServiceFacts, subject: PlannedTrial.Subject, run: TrialRun? = nil
    ) {
        (self.descriptor, self.service, self.subject, self.run) = (descriptor, service, subject, run)
    }
}
