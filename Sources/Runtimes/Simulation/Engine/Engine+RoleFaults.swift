import ProtocolKit

/// A script that names roles, and how far it has got.
struct RoleScript {
    /// The faults that haven't been injected, the next one last.
    var left: [ScheduledFault]
    var resolver: FaultResolver
}

extension Engine {
    /// How often a fault that waits for a leader looks for one.
    private static var lookNanoseconds: UInt64 { 1_000_000 }

    /// The target of the `fault` events that advance the ``RoleScript``.
    static var roleScriptTarget: Int { 1 }

    func beginRoleScript(_ faults: [ScheduledFault]) {
        roleScript = RoleScript(
            left: FaultScript.inOrder(faults).reversed(), resolver: FaultResolver(world.roles, firstLeader: nil))
        scheduleRoleFault()
    }

    /// Injects the script's next fault. One that names the leader or a follower waits until a node leads, and later
    /// faults wait behind it.
    func applyRoleFault() {
        guard phase == .chaos, let next = roleScript?.left.last, let resolver = roleScript?.resolver else { return }
        let text = next.text ?? next.fault.description
        let leader = ClusterRoles.leader(
            among: hosts.indices.map { hosts[$0].isUp && !hosts[$0].isPaused ? system.status(of: $0) : nil })
        if leader == nil, resolver.needsLeader(text) {
            return queue.push(.fault, at: now + Self.lookNanoseconds, target: Self.roleScriptTarget, payload: 0)
        }
        roleScript?.left.removeLast()
        if let resolved = try? resolver.resolve(text, leader: leader) {
            roleScript?.resolver.note(resolved)
            apply(resolved.fault, isScheduled: true)
        }
        scheduleRoleFault()
    }

    private func scheduleRoleFault() {
        guard let next = roleScript?.left.last else { return }
        queue.push(.fault, at: max(now, chaosBegan + next.nanoseconds), target: Self.roleScriptTarget, payload: 0)
    }
}
