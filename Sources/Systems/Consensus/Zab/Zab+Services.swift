import ProtocolKit
import Replication

// Support for services that are built on Zab and have their own options.
extension ZabOptions {
    /// Creates the default options with the given overrides.
    package init(replica: ReplicaOptions, electionTimeout: UInt64) {
        self.init()
        self.replica = replica
        self.electionTimeout = electionTimeout
    }
}

extension OrderedRequest: RequestEnvelope {
    /// A plain command.
    @inlinable
    public init(carrying content: Content) { self.init(content) }
}
