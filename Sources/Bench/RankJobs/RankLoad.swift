import Harness
import ByteCoding
import LoadGeneration
import LoopbackRuntime
import Measurement
import ProtocolKit
import Ranks
import Records
import Synchronization
import Workload

/// A rank's part in a trial's load: its generators, its share of the judging, and the watch on its host.
final class RankLoad: RankService {
    /// A generator has entered a phase.
    private struct News: Codable {
        var generator: Int
        var phase: LoadPhase
    }

    private let setup: Setup
    /// The service's number, which is the same on all ranks.
    private let number: UInt64
    private let exchange: RankExchange
    private let clock: ReferenceClock?
    private let servers: any Deployment
    private let group: GeneratorGroup
    private let moved = Mutex(ClockReport())

    /// Opens the service on all ranks of a trial.
    static func open(
        _ setup: Setup, trace: ArrivalTrace?, in job: RankJob, onPhase: @escaping @Sendable (Int, LoadPhase) -> Void
    ) throws -> [any LoadPart] {
        try setup.checkReach(in: job)
        let number = job.exchange.newNumber()
        let starts = (trace?.starts ?? []).withUnsafeBytes { Bytes(copying: $0) }
        let message = RankMessage(RankTask.load(setup, number: number), body: starts)
        let opened = (setup.plan.ranks?.inOrderOfParts ?? []).map { rank in
            job.exchange.open(message, on: rank, as: number) {
                if let news = try? $0.value(as: News.self) { onPhase(news.generator, news.phase) }
            }
        }
        // All must have answered before any is closed, or a service could be opened after that.
        for outcome in opened.map({ part in Result { try part.opened.wait() } }) { _ = try outcome.get() }
        return opened.map { RemotePart(service: $0.service) }
    }

    init(_ setup: Setup, number: UInt64, trace: Bytes, on host: RankHost, tell: @escaping RankExchange.News) throws {
        let plan = setup.plan
        (self.setup, self.number, exchange) = (setup, number, try host.exchange)
        let generators = plan.ranks?.load.firstIndex(of: exchange.rank).map(plan.generators(ofLoadRank:)) ?? 0..<0
        let system = try host.catalogue.resolve(plan)
        servers = try setup.servers(on: host, withDrivers: !generators.isEmpty)
        let starts = trace.withUnsafeBytes { bytes in
            stride(from: 0, to: bytes.count, by: 8).map { bytes.loadUnaligned(fromByteOffset: $0, as: UInt64.self) }
        }
        clock = generators.isEmpty ? nil : try host.clock
        group = try GeneratorGroup(
            system, plan, generators: generators, on: servers, preferred: NodeID(setup.preferred),
            trace: starts.isEmpty ? nil : try ArrivalTrace(starts), earlier: setup.earlier
        ) { tell(RankMessage(News(generator: $0, phase: $1))) }
        clock?.begin()
        guard clock?.bounds.isKnown == false else { return }
        close()
        throw RankError("rank 0 doesn't answer its clock probes")
    }

    func close() {
        group.close()
        clock?.end()
    }

    func answer(_ message: RankMessage) throws -> RankMessage {
        let local = { [clock] (time: UInt64) in clock?.bounds.local(at: time) ?? time }
        var reply = LoadReply.empty
        switch try message.value(as: LoadOrder.self) {
        case .take(let turn, let start, let bound):
            reply = try group.perform(.take(turn, start: start.map(local), bound: bound))
        case .pause(let time): reply = try group.perform(.pause(at: local(time)))
        case .sendHistory: reply.clock = try sendHistory()
        case .takeHistory: try take(message.body)
        case .figures:
            reply = try group.perform(.figures)
            var seen = Observations(Measurements(plan: setup.plan, programVersion: "", started: .now()))
            seen.history = HistoryObservation([])
            seen.observe(servers)
            reply.report?.verdicts = (seen.history?.verdicts ?? []) + (seen.servers?.verdicts ?? [])
            reply.report?.serverSettings = seen.servers?.settings ?? []
            reply.report?.warnings = seen.notes + (seen.servers?.notes ?? [])
        case let order: reply = try group.perform(order)
        }
        return RankMessage(reply)
    }

    // MARK: The history

    private func take(_ entries: Bytes) throws {
        guard let history = group.history else { return }
        try history.exclusively { try entries.withUnsafeBytes { try history.recordPacked($0) } }
    }

    /// Sends each operation to the rank that judges its key, with times that hold it whatever the clock's error.
    private func sendHistory() throws -> ClockReport {
        var pieces = group.sessions.flatMap { session in session.loop.ask { session.journal.removeAll() } }[...]
        guard let bounds = clock?.closedBounds() else { return ClockReport() }
        var earlier = moved.withLock { $0 }
        if exchange.rank != 0, earlier.violations.isEmpty {
            earlier.violations =
                try group.history?.violations(inPart: Array(pieces), budgetNanoseconds: .seconds(20)) ?? []
        }
        var sorter = HistorySorter(judges: setup.judges, bounds, earlier)
        let judges = (setup.plan.ranks?.load ?? []).prefix(setup.judges).map { exchange.service(number, on: $0) }
        // A judge gets its next parcel only when it has taken the last, which keeps each user's operations in order.
        var underWay = [PendingAnswer?](repeating: nil, count: judges.count)
        while let piece = pieces.popFirst(), !bounds.isContradicted {
            try sorter.add(piece)
            for (judge, parcel) in sorter.takeParcels(all: pieces.isEmpty) {
                try underWay[judge]?.wait()
                underWay[judge] = judges[judge].ask(RankMessage(LoadOrder.takeHistory, body: parcel))
            }
        }
        for answer in underWay { try answer?.wait() }
        moved.withLock { $0 = sorter.report }
        var report = sorter.report
        report.isContradicted = bounds.isContradicted
        return report
    }
}

private struct RemotePart: LoadPart {
    let service: RemoteService
    var isLost: Bool { service.isLost }

    func tell(_ order: LoadOrder) { service.tell(RankMessage(order)) }

    func ask(_ order: LoadOrder) -> () throws -> LoadReply {
        let answer = service.ask(RankMessage(order))
        return { try answer.wait().value() }
    }

    func close() -> () -> Void {
        let answer = service.close()
        return { _ = try? answer?.wait() }
    }
}
