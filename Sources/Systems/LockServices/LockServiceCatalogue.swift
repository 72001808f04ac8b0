import ProtocolKit

/// Adds the locks that are built on other services to a registry.
@inlinable
public func registerLockServices<R: SystemRegistry>(_ registry: inout R) {
    registry.add(RaftLockSystem.self)
    registry.add(ZooKeeperRecipeSystem.self)
    registry.add(EtcdRecipeSystem.self)
    registry.add(RedisLockSystem.self)
    registry.add(RedlockSystem.self)
    registry.add(OptimisticUpdateSystem.self)
}
