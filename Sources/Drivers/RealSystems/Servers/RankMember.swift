import Deployments
import Foundation
import LoopbackRuntime
import ProtocolKit
import Ranks

/// A member of a private cluster on this rank. It tells rank 0 if the member ends without a fault.
final class RankMember: RankService {
    enum Command: Codable {
        /// The answer is the ports that are reserved for the member.
        case ports
        case start(Layout)
        case fault(String)
        /// The answer is the usage of all members, which is nil for those on other ranks.
        case usage
        /// The answer is a sentence about the member.
        case describe(trouble: String)
    }

    private let member: Int
    private let ports: ReservedPorts
    private let start: @Sendable (Layout, ReservedPorts) throws -> ManagedCluster
    private let cluster = Guarded<ManagedCluster?>(nil)
    private let tell: RankExchange.News
    /// Keeps a look from holding the cluster while it is closed.
    private let lock = NSLock()

    init(
        _ product: some Product, _ member: Int, _ request: DeploymentRequest, at host: String,
        tell: @escaping RankExchange.News
    ) throws {
        _ = try product.program(for: request.plan)
        (self.member, self.tell, ports) = (member, tell, try ReservedPorts(at: [host], each: product.ports.count))
        start = { try ManagedCluster(product, request, starting: member..<member + 1, of: $0, $1) }
    }

    func answer(_ message: RankMessage) throws -> RankMessage {
        switch try message.value(as: Command.self) {
        case .ports: return RankMessage(ports.all[0])
        case .start(let layout):
            cluster.set(try start(layout, ports))
            Thread.detachNewThread { self.watch() }
        case .fault(let text): try cluster.value?.apply(try Fault(parsing: text))
        case .usage: return RankMessage(cluster.value?.usage() ?? [])
        case .describe(let trouble): return RankMessage(cluster.value?.describe(member, trouble) ?? trouble)
        }
        return .empty
    }

    private func watch() {
        var told: [NodeIncident] = []
        while let incidents = lock.withLock({ cluster.value?.incidents() }) {
            if incidents != told { tell(RankMessage(incidents)) }
            told = incidents
            Pause.milliseconds(100)
        }
    }

    func close() { lock.withLock { cluster.set(nil) } }
}
