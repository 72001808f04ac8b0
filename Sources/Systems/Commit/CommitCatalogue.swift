import ProtocolKit

/// Adds the commit protocols to a registry.
@inlinable
public func registerCommit<R: SystemRegistry>(_ registry: inout R) {
    registry.add(TwoPhaseCommitSystem.self)
    registry.add(ThreePhaseCommitSystem.self)
    registry.add(PaxosCommitSystem.self)
    registry.add(SagaSystem.self)
    registry.add(TryConfirmCancelSystem.self)
    registry.add(OutboxSystem.self)
}
