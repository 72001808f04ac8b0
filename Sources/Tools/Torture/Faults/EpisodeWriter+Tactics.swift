import Records

// The steps of each ``Tactic``.
extension EpisodeWriter {
    mutating func brief() {
        stop([random.chance(0.5) ? leader : random.pick(all)])
        wait(10...600)
    }

    mutating func failover() {
        let former = leader
        depose()
        awaitService(100...1_200)
        guard random.chance(0.7) else { return }
        // It must find on its disk what it has corrected in memory.
        if !crashes.isEmpty, random.chance(0.5) {
            release([former])
            awaitService(100...600)
            crashAndRestart([former])
        }
        handOver(to: former)
    }

    mutating func laggard() {
        let node = random.chance(0.3) ? leader : followers()[0]
        if node == leader { depose() } else { stop([node]) }
        awaitService(800...3_000)
        release([node])
        // It may be struck while it catches up, or just after that.
        for _ in 0..<random.pick([0, 1, 1, 2, 3]) {
            wait(for: .up, 10...800)
            stop([node], by: crashes.isEmpty || random.chance(0.2) ? nil : crashes)
            if state.dead.isEmpty { wait(failovers: 0.1...1) }
            release([node])
        }
        handOver(to: node)
    }

    mutating func flapping() {
        let node = followers()[0]
        for turn in 0..<4 + random.below(6) {
            stop([node], by: crashes)
            // The longer it is out, the more it has to write when it is back.
            if random.chance(turn == 0 ? 0.8 : 0.2) { awaitService(500...2_000) }
            release([node])
            wait(for: .up, 5...200)
        }
        // A new leader would rescue a node that the present one has given up.
        if random.chance(0.4) { handOver(to: node) }
    }

    mutating func blackout() {
        stop(all, by: crashes)
        if random.chance(0.3) {
            release(all)
            wait(for: random.pick([.up, .served]), 2...400)
            stop(all, by: crashes)
        }
        guard minority > 0, random.chance(0.6) else { return }
        release(followers().suffix(setting.nodes - minority))
        awaitService()
    }

    mutating func bareMajority() {
        let others = followers()
        let behind = Array(others.prefix(minority))
        let witnesses = Array(others.dropFirst(2 * minority - 1))
        let leaving = all.filter { !behind.contains($0) && !witnesses.contains($0) }
        stop(behind)
        awaitService()
        stop(witnesses, by: crashes)
        stop(leaving)
        release(behind)
        // The nodes that are behind then begin the election.
        if random.chance(0.5) { wait(failovers: 0.1...1) }
        release(witnesses)
        awaitService(200...600)
    }

    mutating func relay() {
        let others = followers()
        let behind = Array(others.prefix(minority))
        let leaving = Array(others.dropFirst(minority))
        stop(behind)
        awaitService(300...900)
        stop(leaving)
        crashAndRestart([leader])
        release(behind)
        wait(for: .up, 150...500)
        stop([leader])
        release(leaving)
        awaitService(200...600)
    }

    mutating func lostTail() {
        let others = followers()
        let witnesses = Array(others.prefix(minority))
        let behind = Array(others.dropFirst(minority))
        stop(behind, by: crashes)
        awaitService(30...100)
        stop([leader], by: [.powerOff])
        for witness in witnesses { freeze(witness) }
        release([leader])
        // Its timeout then ends first.
        wait(for: .up, 150...400)
        release(behind)
        awaitService(50...150)
        handOver(to: witnesses[0])
    }

    mutating func comeback() {
        let former = leader
        let others = followers()
        let hasRival = setting.hasSlowLinks && random.chance(0.6)
        stop(others, by: crashes)
        wait(50...150)
        stop([former], by: hasRival ? nil : crashes)
        var absent = Array(others.prefix(minority))
        if hasRival {
            // It wins a later term, and is gone before its first entry has spread.
            release(others)
            awaitElection(within: 0...0)
            let rival = leader
            stop([rival], by: stops.filter { $0 != .powerOff })
            absent = Array(([rival] + others.filter { $0 != rival }).prefix(minority))
        }
        let voters = others.filter { !absent.contains($0) }
        release([former])
        if !hasRival { wait(for: .up, 150...400) }
        release(voters)
        awaitElection(of: former, within: hasRival ? 60...130 : 0...0)
        if !setting.hasSlowLinks, setting.kinds.contains(.powerOff) { stop(voters, by: [.powerOff]) }
        freeze(former)
        release(others)
        awaitService(50...200)
        handOver(to: former)
    }

    mutating func idleLeader() {
        let outsiders = Array(followers().prefix(minority))
        add(.partition(outsiders, clients: setting.writers))
        wait(failovers: 0.8...2)
        add(.partition([leader], clients: setting.readers))
        awaitService(100...300)
    }

    mutating func chase() {
        var former = leader
        depose()
        for _ in 0...random.below(3) {
            awaitElection()
            let voters = free.filter { $0 != leader }
            stop([leader])
            let forgetful = random.chance(0.4) ? voters : []
            stop(forgetful, by: crashes)
            release([former])
            if !state.dead.isDisjoint(with: forgetful), random.chance(0.5) { wait(for: .up, 10...200) }
            release(forgetful)
            former = leader
        }
        awaitService()
        if random.chance(0.5) { return handOver(to: former) }
        guard random.chance(0.6), !free.isEmpty else { return }
        // The last leader comes back when a node that has served since is gone.
        stop([random.pick(free)])
        release([former])
        awaitService(200...600)
    }

    mutating func sleeper() {
        stop([leader], by: [.pause])
        awaitService()
        guard setting.kinds.contains(.partition) else { return }
        stop([leader], by: [.partition])
        wait(5...100)
        add(.resume([leader]))
        wait(200...900)
    }

    mutating func rivals() {
        let former = leader
        // After a crash it campaigns for the term that its rival has won. Otherwise it goes on in its old one.
        let campaigns = !crashes.isEmpty && random.chance(0.5)
        if campaigns { stop([former], by: crashes) } else { freeze(former) }
        awaitElection()
        let rival = leader
        let voters = free.filter { $0 != rival }
        stop(campaigns || random.chance(0.7) ? voters : [], by: crashes)
        freeze(rival)
        let first = campaigns ? [former] : voters
        let restarts = !state.dead.isEmpty
        release(first)
        if restarts { wait(for: .up, 10...150) }
        release(voters + [former])
        awaitService()
        freeze(former)
        release([rival])
        expect(leader: former)
        awaitService(200...600)
    }

    mutating func darkElection() {
        let former = leader
        let others = followers()
        stop([former], by: stops == [.powerOff] ? nil : stops.filter { $0 != .powerOff })
        wait(failovers: 0.05...1)
        stop(others, by: [.powerOff])
        release([former] + others.prefix(setting.nodes - minority - 1))
        awaitService(100...400)
        stop([former])
        release(others)
        awaitService(200...600)
    }

    mutating func lateNews() {
        let election = min(2_000, Int(setting.recoveries.electionNanoseconds / 1_000_000))
        let links = all.flatMap { sender in all.filter { $0 != sender }.map { (from: sender, to: $0) } }
        for link in random.shuffled(links).prefix(2 + random.below(4)) {
            add(.delay(link.from, link.to, milliseconds: election * random.pick([2, 5, 10, 15, 25]) / 10))
        }
        if !stops.isEmpty, random.chance(0.7) {
            wait(failovers: 0.1...1)
            stop([leader], by: stops == [.partition] ? nil : stops.filter { $0 != .partition })
            wait(failovers: 0.1...2)
            add(.resume(all))
            add(.restart(all))
        }
        wait(failovers: 3...8)
    }

    mutating func fading() {
        let others = followers()
        let failover = min(2_000, Int(setting.recoveries.failoverNanoseconds / 1_000_000))
        // Each step is too small for the leader to miss the others.
        let step = failover * random.pick([3, 4, 6]) / 10
        let steps = 2 + random.below(4)
        for number in 1...steps {
            for other in others { add(.delay(other, leader, milliseconds: number * step)) }
            wait(nanoseconds: .milliseconds(UInt64(step)))
        }
        wait(nanoseconds: .milliseconds(UInt64(steps * step)))
        for other in others { add(.delay(leader, other, milliseconds: 4 * failover)) }
        wait(failovers: 2...4)
    }

    mutating func badLinks() {
        let others = followers()
        let far = random.chance(0.5) && setting.mostDown > minority ? [others[0]] : others
        let directions = random.pick([[([leader], far)], [(far, [leader])], [([leader], far), (far, [leader])]])
        let isCut = random.pick(setting.kinds.filter { $0 == .oneWay || $0 == .delay }) == .oneWay
        let milliseconds = Int(random.milliseconds(20...800) / 1_000_000)
        for (senders, receivers) in directions {
            if isCut { add(.oneWay(senders, receivers)) }
            for sender in senders where !isCut {
                for receiver in receivers { add(.delay(sender, receiver, milliseconds: milliseconds)) }
            }
        }
        wait(failovers: 0.3...3)
        guard random.chance(0.5), setting.mostDown > minority else { return }
        stop([leader])
        release(others)
        awaitService()
    }

    mutating func walk(followsEvents: Bool) {
        for _ in 0..<3 + random.below(6) {
            let node = random.pick(all)
            let wasDead = state.dead.contains(node)
            if state.struck.contains(node) { release([node]) } else { stop([node]) }
            switch followsEvents ? random.below(4) : nil {
            case nil: wait(nanoseconds: UInt64(random.below(1_000_000_000)))
            case 0: awaitService()
            case 1: awaitElection()
            case 2: wait(for: wasDead ? .up : nil, 1...100)
            default: wait(failovers: 0.3...1.2)
            }
        }
    }

    mutating func longOutage() {
        // Only a node that runs can act by itself.
        let cuts = setting.kinds.contains(.partition)
        stop([random.chance(0.5) ? leader : random.pick(all)], by: cuts ? [.partition] : nil)
        wait(nanoseconds: setting.longOutageNanoseconds)
    }

    mutating func holder() {
        add(.pauseHolder)
        wait(nanoseconds: setting.leaseNanoseconds / 10 * UInt64(random.pick([7, 12, 15, 25])))
        add(.resumeHolder)
        guard setting.killsHolders else { return }
        // Only the end of its lease can free that holder's lock.
        wait(for: .served, nanoseconds: setting.leaseNanoseconds)
        add(.killHolder)
        wait(nanoseconds: 2 * setting.leaseNanoseconds)
        add(.restartHolder)
    }

    mutating func replacement() {
        let others = followers()
        // The empty node and those that are behind must not form a majority.
        if minority > 0, random.chance(0.5) {
            stop(others.suffix(minority))
            awaitService()
            stop([leader])
        }
        stop([state.struck.isEmpty ? random.pick(all) : others[0]], by: [.wipe])
        release(others)
        wait(failovers: 1...3)
    }
}
