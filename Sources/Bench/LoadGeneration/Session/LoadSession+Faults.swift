import LoopbackRuntime
import Measurement
import ProtocolKit

extension LoadSession {
    /// Applies a fault to the clients, and begins a new period of the ledger.
    package func strike(_ fault: Fault) {
        loop.perform { [self] in
            switch fault {
            case .partition(let nodes, let named):
                let inside = nodes.map { Int($0.rawValue) }
                // A user's system is tested for what a node does while it is cut off, which only a client can show.
                let cutsClients = plan.systemFile == nil || !named.isEmpty
                for client in 0..<share.clients.count {
                    let isInside = named.contains(share.clients.lowerBound + client)
                    driver.cut(client, from: (0..<plan.nodes).filter { cutsClients && inside.contains($0) != isInside })
                }
            case .client(let client, let fault) where share.clients.contains(client):
                apply(fault, toClient: client - share.clients.lowerBound)
            case .heal: heal()
            case _ where fault.powerLoss != nil:
                if leadUp?.losses != 0 { leadUp?.losses -= 1 }
                service.expectPowerLoss()
            default: break
            }
            load.recorder.availability?.strike(fault, at: MonotonicClock.now())
            noteStrike(fault)
            abandonedLocks?.noteStrike(fault, at: MonotonicClock.now())
            if fault.isRestart { stakes?.noteRestart() }
            beginProbes()
        }
    }

    /// Begins a new period of the ledger for a user's command, which leaves the clients alone.
    package func beginPeriod(since fault: String) {
        loop.perform { [self] in
            load.recorder.availability?.beginPeriod(since: fault, at: MonotonicClock.now())
            noteStrike(nil)
            stakes?.noteCommand(at: MonotonicClock.now())
            abandonedLocks?.beginSeries(at: MonotonicClock.now())
            abandonedLocks?.drillHolders?.noteCommand(at: MonotonicClock.now())
        }
    }

    package func noteEndOfCommands() {
        loop.perform { [self] in abandonedLocks?.drillHolders?.noteEndOfCommands(at: MonotonicClock.now()) }
    }

    private func noteStrike(_ fault: Fault?) {
        let now = MonotonicClock.now()
        strikes.append(Strike(time: now, fault: fault))
        stakes?.noteStrike(fault, at: now)
    }

    /// Notes that the kill which has struck last is complete.
    package func noteDeath() {
        loop.perform { [self] in
            guard let last = strikes.indices.last else { return }
            let now = MonotonicClock.now()
            strikes[last].deathTime = now
            stakes?.noteDeath(at: now)
        }
    }

    package func restStakes() { loop.perform { [self] in stakes?.rest() } }

    /// Puts the promise at stake in a fault that is about to strike, by its position in the plan.
    package func stake(before fault: Int) {
        loop.perform { [self] in stakes?.place(before: fault, at: MonotonicClock.now()) }
    }

    package func probeLock(by client: Int) { loop.perform { [self] in lockProbe?.send(by: client) } }

    package func gatherLocks(_ count: Int, within nanoseconds: UInt64) {
        loop.perform { [self] in
            let now = MonotonicClock.now()
            lockCrowd?.gather(count, at: now, until: now + nanoseconds)
        }
    }

    package func disperseLocks() { loop.perform { [self] in lockCrowd?.disperse() } }

    private func side(ofClient client: Int) -> Int { load.recorder.availability?.side(ofClient: client) ?? 0 }

    func beginProbes() {
        guard probes.isEmpty, driver is any ProbingDriver else { return }
        let patience = OutageProbes.usualPatienceNanoseconds + 4 * plan.paceOfSurroundings.nanoseconds
        probes = Dictionary(grouping: 0..<share.clients.count, by: side).mapValues {
            OutageProbes(clients: $0, patienceNanoseconds: patience)
        }
        probe(at: MonotonicClock.now())
    }

    private func probe(at now: UInt64) {
        guard phase <= .window else { return probes = [:] }
        loop.alarms.set(at: now + OutageProbes.tickNanoseconds) { [unowned self] in probe(at: $0) }
        // A probe is a write that no judge sees.
        for side in probes.keys where blackout == nil {
            let own = load.users.lazy.filter { self.side(ofClient: $0.client) == side }
            // An idle user's next operation is a probe by itself.
            guard own.allSatisfy(\.isBusy), let latest = own.map(\.sent).max(),
                let client = probes[side]?.prober(stalledSince: latest, at: now)
            else { continue }
            (driver as? any ProbingDriver)?.probe(by: client, at: now) { [unowned self] served in
                guard phase == .window else { return }
                probes[side]?.noteService()
                load.recorder.noteProbe(on: side, servedAt: served)
            }
        }
    }

    /// Pauses the next client that is about to renew or end its hold of a lock.
    package func pauseHolder() { loop.perform { [self] in (awaitsHolder, pausedHolder) = (true, nil) } }

    package func reconnect() {
        loop.perform { [self] in
            awaitsHolder = false
            heal()
            reviveClients()
        }
    }

    private func heal() {
        for client in 0..<share.clients.count { driver.cut(client, from: []) }
    }
}
