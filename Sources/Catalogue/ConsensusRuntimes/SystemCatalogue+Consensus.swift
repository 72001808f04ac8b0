import Consensus
import Harness
import ProtocolKit
import Records

extension SystemCatalogue {
    /// Adds the replicated systems. The runtimes are compiled for each of them here.
    package mutating func addConsensus() { registerConsensus(&self) }

    /// Adds external servers, which belong to no family and are reached by address. The load uses the client for a
    /// single key-value server. Their theoretical operation costs are unknown.
    package mutating func addServersElsewhere() {
        add(
            CatalogueEntry(
                SystemDescriptor(
                    name: "resp", family: .consensus,
                    summary: "any server that speaks the Redis protocol; needs connect: host:port",
                    source: "Redis serialization protocol specification, version 2", defaultNodes: 1, nodeRange: 1...64),
                subject: .external, aliases: ServerIdentity.names.filter { !ServerIdentity.managed.contains($0) },
                client: Self.singleServerLoad))
    }

    /// The load for one server of the Redis protocol.
    package static var singleServerLoad: LoadEntry { ClusterEntry(UnreplicatedSystem.self).load }
}
