import Records

// The steps that several tactics share.
extension EpisodeWriter {
    var minority: Int { (setting.nodes - 1) / 2 }

    mutating func followers() -> [Int] { random.shuffled(all.filter { $0 != leader }) }

    /// Makes a node lead, so that its state is read: a minority falls behind, and the other nodes then leave.
    mutating func handOver(to node: Int) {
        guard !stops.isEmpty, minority > 0, setting.mostDown > minority else { return }
        release(all)
        awaitService(100...600)
        let others = (followers() + [leader]).filter { $0 != node }
        let behind = Array(others.prefix(minority))
        stop(behind)
        awaitService(30...200)
        stop(others.suffix(minority))
        release(behind)
        awaitService(300...700)
        expect(leader: node)
    }

    mutating func crashAndRestart(_ nodes: [Int]) {
        stop(nodes, by: crashes)
        add(.restart(nodes))
    }

    /// Takes the leader out. It may first get writes that no other node has, and that it must give up later.
    mutating func depose() {
        guard !crashes.isEmpty, setting.mostDown >= setting.nodes, random.chance(0.3) else { return stop([leader]) }
        let others = followers()
        stop(others, by: crashes)
        wait(10...200)
        stop([leader])
        release(others)
    }

    /// Takes a node out with its beliefs intact. A pause keeps it from stepping down, and a cut from hearing the news.
    mutating func freeze(_ node: Int) {
        for kind in [FaultKind.pause, .partition] where setting.kinds.contains(kind) { stop([node], by: [kind]) }
    }
}
