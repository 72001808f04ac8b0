import Deployments
import Foundation
import LoopbackRuntime
import Records

/// A product's servers on a rank that only makes load. Rank 0 starts, prepares and cleans them.
final class JoinedDeployment<Program: Product>: ObservingDeployment {
    private let servers: Program.Servers

    init(_ product: Program, _ request: DeploymentRequest, invitation: String) throws {
        let layout = try JSONDecoder().decode([Layout?].self, from: Data(invitation.utf8)).first ?? nil
        servers =
            try layout.map { try product.servers(in: $0, request) } ?? product.servers(at: request.servers(), request)
        try product.requireLibraries()
        let control = try Control(names: servers.endpoints.map { "\($0.address)" }) { false }
        if layout == nil { try product.admit(nil, to: servers, control) }
        try servers.join(control)
    }

    var addresses: [SocketAddress] { servers.endpoints.map(\.address) }

    var access: (any Sendable)? { servers }

    func check(after failure: (any Error)?) throws { try servers.check() }

    func observe(_ trial: TrialRecord) -> ServerObservation {
        var seen = ServerObservation()
        seen.addDrivers(of: servers, under: trial.plan)
        return seen
    }
}

extension Deployable {
    /// The servers of a managed cluster, with its certificate if it has one.
    func servers(in layout: Layout, _ request: DeploymentRequest) throws -> Servers {
        let tls = try layout.certificate?.context(in: request.folder)
        return try servers(in: layout, for: request.plan, tls: tls)
    }
}

extension ServerObservation {
    /// Adds what this process's drivers have found.
    mutating func addDrivers(of servers: any ServerGroup, under plan: PlannedTrial) {
        if plan.isJudged { verdicts += servers.findings + (servers.notes.watches.withLock { $0?.properties } ?? []) }
        guard let session = servers.notes.sessionNanoseconds else { return }
        let lease = plan.workload.leaseNanoseconds
        let length = Quantity.describe(nanoseconds: session)
        settings = (settings ?? []) + ["sessions of \(length)"]
        guard session < lease || session > lease + lease / 2 else { return }
        notes.append(
            "\(plan.variant): its servers made the lease of \(Quantity.describe(nanoseconds: lease)) a session of \(length)"
        )
    }
}
