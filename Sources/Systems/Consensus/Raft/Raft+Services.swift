import ProtocolKit
import Replication
import Verification

// Support for services that are built on Raft and have their own options.
extension RaftOptions {
    /// Creates the default options with the given overrides.
    package init(replica: ReplicaOptions, electionTimeout: UInt64) {
        self.init()
        self.replica = replica
        self.electionTimeout = electionTimeout
    }
}

extension Raft {
    /// The applied index and state digest, or nil if the server isn't in its latest configuration.
    package var replicaState: ReplicaState? {
        configurations.latest.contains(replica.id) ? replica.state : nil
    }
}
