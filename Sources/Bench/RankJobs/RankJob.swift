import Harness
import ByteCoding
import Foundation
import LoopbackRuntime
import Measurement
import Ranks
import Records

/// An MPI job as rank 0 sees it: the ranks, their hosts, and the secret of the run.
package final class RankJob: @unchecked Sendable {  // constant during trials, apart from `programs`
    struct Host {
        let service: RemoteService
        let greeting: RankHost.Greeting
        let settlement: RankHost.Settlement
    }

    /// The part that a process has taken in a job.
    package enum Part {
        /// Rank 0 goes on with the command.
        case leading(RankJob)
        /// Another rank has served until the job ended, or until it gave rank 0 up.
        case served(isFinished: Bool)
    }

    package let exchange: RankExchange
    let secret = ClusterSecret()
    private let executable: String
    private(set) var ranks: RankPlan
    private(set) var hosts: [Host] = []
    /// The round trips between ranks, and the floors of their hosts, as far as they have been measured.
    var roundTrips: [[Int]: MachineFloor.Cost] = [:]
    var floors: [Int: MachineFloor] = [:]
    private var hostServices: [RemoteService] = []
    private let programsLock = NSLock()
    /// The copies of other builds, by rank and by their path here.
    private var programs: [String: String] = [:]

    /// Takes this process's part in a job. Only on rank 0 does it return before the job has ended.
    package static func join(_ link: RankLink, catalogue: SystemCatalogue, executable: String) -> Part {
        let host = RankHost(catalogue: catalogue, executable: executable)
        let exchange = host.makeExchange(link)
        exchange.start()
        guard link.rank != 0 else { return .leading(RankJob(exchange, executable: executable)) }
        // A batch system signals every process, and rank 0 still needs this one's results.
        for number in [SIGINT, SIGTERM, SIGHUP] { signal(number) { _ in } }
        defer { exchange.closeServices() }
        let end = exchange.waitForEnd()
        if end == .killed { host.sayFarewell(as: link.rank) }
        return .served(isFinished: end != .abandoned)
    }

    private init(_ exchange: RankExchange, executable: String) {
        (self.exchange, self.executable, ranks) = (exchange, executable, RankPlan(size: exchange.size))
    }

    /// Checks that all ranks run this build and reach rank 0, and gives each its address and folder.
    ///
    /// - Returns: notes for the user.
    package func prepare(_ options: RankOptions) throws -> [String] {
        let opened = (0..<exchange.size).map { exchange.open(RankMessage(RankTask.host), on: $0) }
        hostServices = opened.map(\.service)
        for (_, answer) in opened { try answer.wait() }
        let greetings: [RankHost.Greeting] = try askEach { _ in .greeting }
        exchange.setNames(greetings.map(\.hostName))
        if let other = greetings.firstIndex(where: { $0.build != greetings[0].build }) {
            throw RankError(
                "\(exchange.name(of: other)) runs another build (\(greetings[other].build)) than \(exchange.name(of: 0)) "
                    + "(\(greetings[0].build)); copy one program to all hosts")
        }
        let addresses = try HostNetwork.addresses(
            of: greetings.map(\.network), wanted: options.interface, name: exchange.name)
        (ranks.options, ranks.isOnLoopback) = (options, addresses.allSatisfy { $0.hasPrefix("127.") })
        let token = ClusterSecret()
        let settlements: [RankHost.Settlement] = try askEach {
            .settle(address: addresses[$0], folder: options.folder, token: token)
        }
        hosts = greetings.indices.map {
            Host(service: hostServices[$0], greeting: greetings[$0], settlement: settlements[$0])
        }
        for answer in send({ .follow($0 == 0 ? nil : settlements[0].clock) }) { try answer.wait() }
        try measureRoundTrips(hosts.indices.map { [$0, $0 == 0 ? 1 : 0] })
        return hosts.firstIndex(where: \.greeting.isBound).map { rank in
            let count = hosts[rank].settlement.facts.processorCount
            return [
                "\(exchange.name(of: rank)) and its nodes may use only \(count) of the host's processors; if that isn't "
                    + "meant, give mpirun --bind-to none, or srun --cpus-per-task"
            ]
        } ?? []
    }

    private func send(_ question: (Int) -> RankHost.Question) -> [PendingAnswer] {
        hostServices.map { $0.ask(RankMessage(question($0.rank))) }
    }

    private func askEach<Answer: Decodable>(_ question: (Int) -> RankHost.Question) throws -> [Answer] {
        try send(question).map { try $0.wait().value() }
    }

    func address(of rank: Int) -> String { hosts[rank].settlement.clock.host }

    /// The lowest rank on the same kernel.
    func machine(of rank: Int) -> Int { hosts.firstIndex { $0.greeting.boot == hosts[rank].greeting.boot } ?? rank }

    package func freeBytes(of rank: Int) -> UInt64? {
        hosts[rank].settlement.freeBytes.map {
            $0 / UInt64(hosts.count { $0.greeting.boot == hosts[rank].greeting.boot })
        }
    }

    /// The path on a rank of a program here; nil for the rank's own. Another build is copied there once.
    func program(_ path: String, on rank: Int) throws -> String? {
        guard path != executable else { return nil }
        return try programsLock.withLock {
            let key = "\(rank) \(path)"
            guard programs[key] == nil else { return programs[key] }
            let (bytes, piece) = (try AtomicFile.read(path), 4 << 20)
            let question = RankHost.Question.program(name: "build-\(1_000 + programs.count)")
            var copy: String?
            for start in stride(from: 0, to: bytes.count, by: piece) {
                let body = Bytes(Array(bytes[start...].prefix(piece)))
                copy = try hosts[rank].service.ask(RankMessage(question, body: body)).wait().value()
            }
            programs[key] = copy
            return copy
        }
    }
}
