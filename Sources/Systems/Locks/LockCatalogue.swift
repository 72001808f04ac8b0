import ProtocolKit

/// Adds the lock server and the message-passing locks to a registry.
@inlinable
public func registerLocks<R: SystemRegistry>(_ registry: inout R) {
    registry.add(LockServerSystem.self)
    registry.add(LamportSystem.self)
    registry.add(RicartAgrawalaSystem.self)
    registry.add(MaekawaSystem.self)
    registry.add(TokenRingSystem.self)
    registry.add(SuzukiKasamiSystem.self)
    registry.add(RaymondSystem.self)
}
