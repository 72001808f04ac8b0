import Deployments
import Glibc

// The last part of a loss of power of all members, in which requests try to reveal writes that aren't durable.
extension ManagedCluster {
    func witnessWrites(of load: any BlackoutLoad, _ power: PowerSupply, slowestAnswer: UInt64) {
        let step = power.stepNanoseconds
        let delay = step + min(2 * slowestAnswer, 2 * step)
        // The users of the last batch may still be thinking.
        wait(2 * step / 3)
        load.exposeWrites()
        let isNeeded = !power.state.value.evidence.isWitnessed
        if isNeeded { wait(10 * step) { load.hasWitnesses } }
        wait(delay)
        let longest = (isNeeded ? 30 : 10) * step
        let haveWritesArrived = awaitRest(for: longest)
        guard load.hasWitnesses else { return }
        load.sendWitnesses()
        wait(delay / 2)
        let haveWitnessesArrived = awaitRest(for: longest)
        power.state.update { $0.evidence.noteWitnesses(atRest: haveWritesArrived && haveWitnessesArrived) }
    }

    /// Waits until no node, adapter or client has work left. On a busy machine, a request may be under way for long.
    ///
    /// - Returns: false if the time has run out.
    private func awaitRest(for nanoseconds: UInt64) -> Bool {
        let processes = [getpid()] + ProcessGroup.descendants(of: getpid())
        var quietLooks = 0
        wait(nanoseconds) {
            // The thread that looks is one of them.
            let running = processes.flatMap(ProcessStates.of).count { $0.state == "R" }
            quietLooks = running > 1 ? 0 : quietLooks + 1
            return quietLooks == 2
        }
        return quietLooks == 2
    }
}
