import Harness
import LoopbackRuntime
import Measurement
import ProtocolKit
import Records
import Workload

/// Disturbs a cluster until its time is over, and leaves it with all nodes running and linked.
struct Nemesis {
    let cluster: TorturedCluster
    private let torments: [Torment]
    /// Whether a node may still be replaced. The limit is one per round, which every system with replacement tolerates.
    private var canReplace: Bool
    /// Whether a killed node can rejoin the others. If not, all nodes are killed together.
    private let restartsAlone: Bool
    let log: RoundLog
    /// Whether clients read and write keys, so that a large value can be asked for.
    let hasKeys: Bool
    var random: SeededGenerator
    private var garbageConnections: [ControlConnection] = []

    init(
        _ cluster: TorturedCluster, _ torments: [Torment], canReplace: Bool, restartsAlone: Bool, log: RoundLog,
        hasKeys: Bool, random: SeededGenerator
    ) {
        self.restartsAlone = restartsAlone
        self.canReplace = canReplace
        self.cluster = cluster
        self.torments = torments
        self.log = log
        self.hasKeys = hasKeys
        self.random = random
    }

    private var count: Int { cluster.launch.nodes }
    private var isSynced: Bool { cluster.launch.durability == .synced }

    /// Disturbs the cluster until it is told to stop, or something was found.
    mutating func torment(until isOver: () -> Bool) throws {
        while !isOver(), !log.hasFindings {
            Pause.milliseconds(20 + random.below(400))
            switch torments[random.below(torments.count)] {
            case .kill where cluster.launch.durability != .memory: try killSome()
            case .pause: try pauseSome()
            case .partition where count > 1: try partition()
            case .fullDisk where isSynced && restartsAlone: try fillDisk()
            case .damage where isSynced && restartsAlone: try damage()
            case .replace where isSynced && canReplace: try replace()
            case .garbage: sendGarbage()
            case .slowReader where hasKeys: readSlowly()
            default: break
            }
            for node in 0..<count where !cluster.isAlive(node) {
                log.find("node \(node) exited unexpectedly")
            }
        }
        garbageConnections = []
    }

    private mutating func someNodes() -> [Int] {
        var nodes = Array(0..<count)
        random.shuffle(&nodes)
        return Array(nodes.prefix(random.chance(0.6) ? 1 : 1 + random.below(count)))
    }

    /// Kills some nodes, sometimes discards their unsynced writes, and restarts them.
    private mutating func killSome() throws {
        let victims = restartsAlone ? someNodes() : Array(0..<count)
        let hasPowerCut = isSynced && random.chance(0.5)
        log.note("kill \(victims)\(hasPowerCut ? " and cut their logs back to what was synced" : "")")
        for node in victims { try cluster.nodes.kill(node) }
        log.count(.kill, victims.count)
        if hasPowerCut {
            for node in victims {
                try PowerCut.strike(folder: cluster.launch.folder(of: node)) { random.chance(0.5) }
            }
            log.count(.powerCut, victims.count)
        }
        Pause.milliseconds(random.below(400))
        for node in victims { restart(node) }
    }

    /// Restarts a node, and logs a finding if that fails.
    private func restart(_ node: Int) {
        do throws(RuntimeError) {
            try cluster.restart(node)
            log.count(.restart)
        } catch {
            log.find("node \(node) doesn't start again: \(error)")
        }
    }

    private mutating func pauseSome() throws {
        let victims = someNodes()
        let milliseconds = 10 + random.below(random.chance(0.8) ? 300 : 1_500)
        log.note("pause \(victims) for \(milliseconds) ms")
        for node in victims { try cluster.nodes.setPaused(node, true) }
        Pause.milliseconds(milliseconds)
        for node in victims { try cluster.nodes.setPaused(node, false) }
        log.count(.pause, victims.count)
    }

    private mutating func partition() throws {
        let inside = someNodes().map { NodeID(UInt32($0)) }
        let milliseconds = 50 + random.below(1_000)
        log.note("cut off \(inside) for \(milliseconds) ms")
        try cluster.nodes.apply(.partition(inside, clients: []))
        Pause.milliseconds(milliseconds)
        try cluster.nodes.apply(.heal)
        log.count(.partition)
    }

    /// A node's disk becomes full while it serves: it must stop by itself and lose nothing.
    private mutating func fillDisk() throws {
        let node = random.below(count)
        let writes = 1 + random.below(300)
        log.note("the disk of node \(node) is full after \(writes) writes")
        try cluster.nodes.kill(node)
        log.count(.kill)
        do throws(RuntimeError) {
            try cluster.restart(node, with: ["--disk-full-after", "\(writes)"])
            let deadline = MonotonicClock.now() + .seconds(1)
            while cluster.isAlive(node), MonotonicClock.now() < deadline { Pause.milliseconds(5) }
        } catch {
            // The disk filled up during start-up.
            log.note("node \(node) didn't start: \(error)")
        }
        try cluster.nodes.kill(node)
        log.count(.fullDisk)
        restart(node)
    }

    /// A node loses everything that it had stored. The others bring it up to date.
    private mutating func replace() throws {
        canReplace = false
        let node = random.below(count)
        log.note("node \(node) loses its files and is replaced")
        try cluster.nodes.kill(node)
        log.count(.kill)
        FileTree.remove(cluster.launch.folder(of: node))
        do throws(RuntimeError) {
            try cluster.restart(node, with: ["--replacement"])
            log.count(.replacement)
        } catch {
            log.find("node \(node) can't be replaced: \(error)")
        }
    }

    /// Damages the files of stopped nodes, each of which must refuse to start or have lost nothing acknowledged.
    private mutating func damage() throws {
        let victims = someNodes()
        for node in victims { try cluster.nodes.kill(node) }
        log.count(.kill, victims.count)
        for node in victims {
            let folder = cluster.launch.folder(of: node)
            let copy = folder + "-copy"
            try FileDamage.copy(folder, to: copy)
            guard let deed = try FileDamage.strike(folder, &random) else {
                restart(node)
                continue
            }
            log.note("node \(node) is down: \(deed)")
            log.count(.damagedFile)
            do throws(RuntimeError) {
                try cluster.restart(node)
                log.count(.damageHarmless)
                log.note("node \(node) started nevertheless")
            } catch {
                log.count(.damageRefused)
                log.note("node \(node) refused: \(error)")
                if "\(error)".contains("crashed") { log.find("\(deed): \(error)") }
                try FileDamage.copy(copy, to: folder)
                restart(node)
            }
        }
    }
}

extension Nemesis {
    private static var maximumGarbageConnections: Int { 100 }

    /// Sends garbage to client and peer ports, leaving some connections open.
    private mutating func sendGarbage() {
        for _ in 0..<(1 + random.below(10)) {
            let member = cluster.nodes.addresses[random.below(count)]
            var writer = Garbage.next(&random)
            do throws(RuntimeError) {
                let connection = try ControlConnection(
                    to: random.chance(0.5) ? member.client : member.peer, timeoutNanoseconds: .milliseconds(200))
                log.count(.garbageConnection)
                try connection.send(&writer, until: MonotonicClock.now() + .milliseconds(200))
                if random.chance(0.3) { garbageConnections.append(connection) }
            } catch {
                // The node has ended the connection, as it should.
            }
        }
        if garbageConnections.count > Self.maximumGarbageConnections {
            garbageConnections.removeFirst(garbageConnections.count - Self.maximumGarbageConnections)
        }
    }

    /// The maximum memory that a node may use while a client doesn't read.
    private static var memoryBound: Int { 1 << 30 }

    /// A client asks for a large value many times and reads none of the answers.
    private mutating func readSlowly() {
        let node = random.below(count)
        do throws(RuntimeError) {
            let connection = try ControlConnection(
                to: cluster.nodes.addresses[node].client, timeoutNanoseconds: .milliseconds(500))
            // Keep the connection open until the node's memory is measured, since closing it frees the buffers.
            defer { withExtendedLifetime(connection) {} }
            var writer = Garbage.largeReads(valueBytes: 1 << 20, times: 2_000)
            log.note("a client asks node \(node) for 2 GB and doesn't read")
            try connection.send(&writer, until: MonotonicClock.now() + .seconds(1), isReading: false)
            Pause.milliseconds(500)
            log.count(.slowReader)
            let held = cluster.residentBytes(node)
            log.note("node \(node) holds \(held >> 20) MB")
            if held > Self.memoryBound {
                log.find("node \(node) holds \(held >> 20) MB because of a client that doesn't read its answers")
            }
        } catch {
            log.note("the client that doesn't read was cut off: \(error)")
        }
    }
}
