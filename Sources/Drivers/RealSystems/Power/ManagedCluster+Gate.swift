import Deployments
import LoopbackRuntime

// A loss of power that comes under the load, or in a recovery.
extension ManagedCluster {
    /// Lets no further sync begin while the load goes on. Just before a sync, most is at risk.
    func takeImagesAtGate(of struck: [Int], _ power: PowerSupply, as role: LossRole) throws -> [WritableFiles] {
        let isInRecovery = power.state.value.awaitsSecondLoss
        if role == .aimed { power.gate.update { $0.moments.aimUnderLoad() } }
        if role == .double, !isInRecovery { power.gate.update { $0.moments.aimAtCauseOfStep() } }
        awaitAim(power)
        if power.gate.value.moments.hasReachedAim {
            // Members start at their own pace.
            wait((isInRecovery ? 20 : 5) * power.stepNanoseconds) { power.gate.value.calls.count == struck.count }
        }
        power.gate.update {
            $0.moments.giveUpAim()
            $0.close(for: struck)
        }
        wait(power.stepNanoseconds)
        let files = try takeImages(of: struck, power)
        if role == .double { power.state.update { $0.awaitsSecondLoss.toggle() } }
        if power.state.value.awaitsSecondLoss { power.gate.update { $0.moments.aimAtRecovery() } }
        return files
    }

    private func awaitAim(_ power: PowerSupply) {
        let moments = power.gate.value.moments
        let patience = Patience(nanoseconds: moments.longestWaitNanoseconds, isCancelled: isCancelled)
        let isOver = { patience.isOver || !power.gate.value.moments.isAiming }
        if let member = moments.slowMember { slowDown(member, power, until: isOver) }
        wait(moments.longestWaitNanoseconds, until: isOver)
    }

    /// Passes a member's syncs only every four steps, unless the others wait for them.
    private func slowDown(_ member: Int, _ power: PowerSupply, until isOver: () -> Bool) {
        power.gate.update { $0.close(for: [member]) }
        while true {
            wait(power.stepNanoseconds, until: isOver)
            let earlier = power.gate.value.passedSyncs
            let wasWaiting = power.gate.value.calls[member]?.isEmpty == false
            wait(3 * power.stepNanoseconds, until: isOver)
            guard !isOver() else { return }
            let isNeeded = wasWaiting && power.gate.value.passedSyncs == earlier
            power.openGate(for: member, onlyOnce: !isNeeded)
            if isNeeded { return }
        }
    }
}
