import Glibc
import Harness
import LoadGeneration
import LoopbackRuntime
import Measurement
import ProtocolKit
import Records
import Synchronization
import Workload

/// A round of one of our algorithms in which players take the place of the load. They send the commands of the client
/// port that no load sends, and read all back after the faults, and again after a clean restart.
struct CommandRound {
    private static let players = 4
    private static let auditTimeout: UInt64 = .seconds(60)

    private let round: Round
    private let plan: PlannedTrial
    private let options: TortureOptions
    private let interruption: Interruption
    private let factory: any PlayerFactory
    private let nodes: UnloadedNodes
    private let log = RoundLog()
    private let random: SeededGenerator

    init(_ round: Round, _ plan: PlannedTrial, _ member: BlockScheduler.Member, _ options: TortureOptions) throws {
        self.round = round
        self.plan = plan
        self.options = options
        interruption = member.environment.interruption
        random = SeededGenerator(seed: plan.seed)
        let system = try options.catalogue.resolve(plan)
        factory = try system.required(try system.entry.cluster?.factory(system.variant.options))
        nodes = try UnloadedNodes(member)
    }

    func run() throws -> RoundOutcome {
        defer {
            nodes.cluster.stop()
            FileTree.remove(nodes.folder)
        }
        var outcome = RoundOutcome(round: round)
        do {
            try play(factory, &outcome)
        } catch let error as RuntimeError {
            findDeaths(among: nodes.incidents.filter { !$0.isReplaced })
            log.find("\(error)", as: .noService)
        }
        nodes.cluster.stop()
        findTraps()
        let content = log.all
        outcome.tally = content.tally
        outcome.isCancelled = interruption.isRequested && content.defect?.kind != .wrongAnswer
        guard !outcome.isCancelled else { return outcome }
        outcome.defect = content.defect
        outcome.isProved =
            content.defect == nil && content.tally[.command] > 0 && outcome.faults.allSatisfy { $0.failure == nil }
        guard content.defect != nil else { return outcome }
        let folder = try options.newFolder(for: plan)
        rename(nodes.folder, folder)
        let title = "\(plan.variant), \(plan.durability.rawValue), \(plan.nodes) nodes"
        try AtomicFile.write(([title] + content.events).joined(separator: "\n") + "\n", to: "\(folder)/events.txt")
        outcome.folder = folder
        return outcome
    }

    private var goesOn: Bool { !log.hasFindings && !interruption.isRequested }

    private func play(_ factory: some PlayerFactory, _ outcome: inout RoundOutcome) throws {
        var conversations = (1...Self.players).map {
            Conversation(factory.player($0, random: random.split(UInt64($0))), log: log, node: $0 % plan.nodes)
        }
        try talk(&conversations) { try disturb(&outcome) }
        try audit(&conversations)
        guard goesOn, plan.durability != .memory else { return }
        log.note("stop all nodes cleanly and start them again")
        nodes.cluster.stop()
        for node in 0..<plan.nodes { StorageFaults(nodes: nodes, log: log, random: random).restart(node) }
        try audit(&conversations)
    }

    private func disturb(_ outcome: inout RoundOutcome) throws {
        let kinds = round.commandFaults ?? []
        var hostile = HostileClients(of: nodes.cluster, log: log, seed: plan.seed)
        if kinds.contains(.slowReader) { hostile.readSlowly() }
        var answered = 0
        let schedule = try nodes.injectFaults {
            log.all.tally[.command] > answered
        } onStrike: { fault in
            answered = log.all.tally[.command]
            log.note(fault)
        }
        outcome.faults = schedule.records
        outcome.leaders = schedule.leaders
        findDeaths(among: nodes.incidents)
        var storage = StorageFaults(nodes: nodes, log: log, random: random.split(0))
        for kind in kinds + kinds where goesOn && [.fullDisk, .damage].contains(kind) {
            if kind == .damage { try storage.damage() } else { try storage.fillDisk() }
            Pause.milliseconds(20 + storage.random.below(400))
            findDeaths(among: nodes.incidents.filter { !$0.isReplaced })
        }
    }

    /// Lets all players talk on threads of their own while `body` runs.
    private func talk<Subject: Player>(_ conversations: inout [Conversation<Subject>], while body: () throws -> Void)
        throws
    {
        let isOver = StopSign()
        let addresses = nodes.cluster.addresses
        let seats = conversations.map { Seat($0) }
        var threads: [OwnThread] = []
        defer {
            isOver.isUp.store(true, ordering: .relaxed)
            for thread in threads { thread.join() }
            conversations = seats.map(\.conversation)
        }
        for seat in seats {
            threads.append(try OwnThread { seat.conversation.talk(to: addresses, until: isOver.isUp) })
        }
        if round.commandFaults?.contains(.garbage) == true {
            let thread = try OwnThread { [cluster = nodes.cluster, log, seed = plan.seed] in
                var hostile = HostileClients(of: cluster, log: log, seed: seed)
                hostile.sendGarbage { isOver.isUp.load(ordering: .relaxed) }
            }
            threads.append(thread)
        }
        try body()
    }

    private func audit<Subject: Player>(_ conversations: inout [Conversation<Subject>]) throws {
        guard goesOn else { return }
        _ = try nodes.cluster.waitUntilReady(timeoutNanoseconds: Self.auditTimeout) { [interruption] in
            interruption.isRequested
        }
        for place in conversations.indices where goesOn {
            conversations[place].audit(nodes.cluster.addresses, timeoutNanoseconds: Self.auditTimeout)
        }
        findDeaths(among: nodes.incidents.filter { !$0.isReplaced })
    }

    private func findDeaths(among incidents: [NodeIncident]) {
        for incident in incidents {
            if let end = incident.end {
                log.find("node \(incident.node) died by itself: \(end.prefix { $0 != ";" })", as: .deadNode)
            }
        }
    }

    /// A node that a fault was to end must not trap either.
    private func findTraps() {
        for bytes in nodes.files.compactMap({ try? $0.output.map(AtomicFile.read) }) {
            for line in String(decoding: bytes, as: UTF8.self).split(separator: "\n") where line.contains("Fatal error")
            {
                log.find(String(line), as: .deadNode)
            }
        }
    }
}

private final class StopSign: Sendable {
    let isUp = Atomic(false)
}

private final class Seat<Subject: Player>: @unchecked Sendable {  // used by its thread only until that is joined
    var conversation: Conversation<Subject>

    init(_ conversation: Conversation<Subject>) { self.conversation = conversation }
}
