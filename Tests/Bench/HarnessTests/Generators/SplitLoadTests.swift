import ProtocolKit
import Systems
import Testing
import Tier
import Workload

@testable import Harness
@testable import LoadGeneration
@testable import Records

@Suite("A load that several generators make", .takingTurns, .serialized)
struct SplitLoadTests {
    private static func plan(_ text: String) throws -> PlannedTrial {
        try #require(
            try Plan([try ScenarioFile.parse("trials: [{\(text)}]", path: "s.yaml")], catalogue: .all).trials.first)
    }

    private static func shares(_ generators: Int, clients: Int) -> [LoadShare] {
        (0..<generators).map { LoadShare(generator: $0, of: generators, clients: clients) }
    }

    @Test("every client, user and request has exactly one generator", arguments: [1, 2, 3, 7], [7, 16])
    func shares(generators: Int, clients: Int) {
        let shares = Self.shares(generators, clients: clients)
        #expect(shares.flatMap(\.clients) == Array(0..<clients))
        let users = shares.flatMap { share in (0..<3 * share.clients.count).map(share.user) }
        #expect(users.sorted() == Array(0..<3 * clients))
        for share in shares {
            #expect(
                (0..<3 * share.clients.count).allSatisfy {
                    share.user($0) % clients == share.clients.lowerBound + $0 % share.clients.count
                })
            for items in [0, 5, 100] { #expect(share.part(of: items) == (0..<items).count(where: share.takes)) }
            #expect(share.part(of: clients) == share.clients.count)
        }
    }

    @Test(
        "the generators' arrivals together are the schedule",
        arguments: ["constant", "poisson", "'burst:5'", "poisson, shape: 'ramp:0.2..1'"])
    func arrivals(arrival: String) throws {
        let plan = try Self.plan("systems: raft, clients: 7, rate: 1000, duration: 1s, arrival: \(arrival)")
        func times(_ share: LoadShare?) throws -> [UInt64] {
            var arrivals = try #require(try OpenArrivals.of(plan, from: 5))
            if let share { arrivals.restrict(to: share) }
            return Array(AnyIterator { arrivals.popDue(.max - 1) })
        }
        let parts = try Self.shares(3, clients: 7).map(times)
        #expect(parts.joined().sorted() == (try times(nil)))
        #expect(parts.allSatisfy { $0.count > 100 })
    }

    @Test("the sum of the generators' figures is what one recorder gets from all samples", arguments: UInt64(1)...3)
    func figures(seed: UInt64) throws {
        var plan = try Self.plan("systems: raft, clients: 5, faults: ['1s partition 0,c0,c3|rest', 2s heal]")
        plan.arrival = .constant(perSecond: 1)
        let shares = [LoadShare(clients: 5)] + Self.shares(3, clients: 5)
        var recorders = shares.map { share in
            var recorder = LoadRecorder(clients: share.clients.count, kinds: ["get", "put"])
            recorder.availability = AvailabilityLedger(plan, kinds: ["get", "put"], share: share)
            recorder.beginWindow(at: 0, nanoseconds: .seconds(3))
            return recorder
        }
        var random = SeededGenerator(seed: seed)
        for now in stride(from: UInt64.milliseconds(50), to: .seconds(3), by: 250_000) {
            for (time, fault) in [
                (UInt64.seconds(1), Fault.partition([NodeID(0)], clients: [0, 3])), (.seconds(2), .heal),
            ] where now == time {
                for place in recorders.indices { recorders[place].availability?.strike(fault, at: now) }
            }
            let (client, kind) = (random.below(5), random.below(2))
            // Each client has an outage of its own, and they overlap in part.
            let outage = UInt64.milliseconds(1_100) + UInt64(client) * .milliseconds(70)
            guard !(outage..<outage + .milliseconds(500)).contains(now) else { continue }
            let sent = now - UInt64(1 + random.below(client == 0 ? 40_000_000 : 100_000))
            for (place, share) in shares.enumerated() where share.clients.contains(client) {
                recorders[place].ended(
                    kind: kind, client: client - share.clients.lowerBound, user: client - share.clients.lowerBound,
                    ending: .answered, intended: sent,
                    sent: sent, received: now)
            }
        }
        let parts = zip(recorders, shares).map { $0.figures(firstClient: $1.clients.lowerBound) }
        let (whole, sum) = (parts[0], try #require(Array(parts.dropFirst().reversed()).joined { $0.add($1) }))
        #expect(sum.account == whole.account && sum.completedPerClient == whole.completedPerClient)
        #expect(sum.kinds.map(\.latency) == whole.kinds.map(\.latency))
        #expect(sum.timeline().completedPerInterval == whole.timeline().completedPerInterval)

        let availability = recorders.compactMap(\.availability).map { ledger in
            var ledger = ledger
            return AvailabilityFigures(records: ledger.records(windowEnd: .seconds(3)), silences: ledger.silences)
        }
        let joined = try #require(Array(availability.dropFirst()).joined { $0.add($1) }).joined(
            within: (0...3).map { .seconds($0) })
        for (joined, whole) in zip(joined, availability[0].records) {
            #expect(joined.longestSilenceNanoseconds == whole.longestSilenceNanoseconds)
            #expect(
                joined.servedShare == whole.servedShare && joined.clients == whole.clients && joined.side == whole.side)
            #expect(Set(joined.kinds) == Set(whole.kinds) && joined.demand == whole.demand)
        }
        #expect(joined.count == 6 && joined[3].longestSilenceNanoseconds > .milliseconds(280))
    }

    private static func run(_ text: String, piece: Int = HistoryBound.usualPiece, most: Int? = nil) async throws
        -> TrialRecord
    {
        let trial = try plan("isolation: shared, durability: memory, clients: 5, threads: 3, warm-up: 20ms, \(text)")
        return try await inTrialEnvironment { usual in
            var environment = usual
            (environment.pieceRecords, environment.mostRecords) = (piece, most)
            return try #require(try SystemCatalogue.all.perform(trial, in: environment))
        }
    }

    @Test(
        "threads give one record and one verdict, in pieces", .slow,
        arguments: ["unreplicated, key-count: 20", "lock-server, key-count: 2, hold: 2ms", "2pc, key-count: 6"])
    func threads(system: String) async throws {
        let record = try await Self.run("duration: 500ms, systems: \(system)", piece: 20)
        #expect(record.verdicts.first?.verdict == .correct && !record.verdict.isViolated, "\(record.verdicts)")
        #expect(record.arrivals.isBalanced && record.completedPerClient.count == 5)
        #expect(record.windowNanoseconds >= .milliseconds(500))
        #expect(record.completedPerClient.allSatisfy { $0 > 0 })
    }

    @Test("threads offer exactly the schedule and the requests of one", .slow)
    func exact() async throws {
        #expect(
            try await Self.run("systems: unreplicated, duration: 300ms, rate: 1000, arrival: constant").arrivals.offered
                == 300)
        #expect(try await Self.run("systems: unreplicated, duration: 1m, requests: 101").arrivals.offered == 101)
        for rate in ["", ", rate: 100"] {
            let record = try await Self.run("systems: unreplicated, duration: 1m, requests: 1\(rate)")
            #expect(record.arrivals.offered == 1 && record.windowNanoseconds <= .seconds(60))
        }
    }

    @Test("a history that threads share is discarded when memory is full")
    func discarded() async throws {
        let record = try await Self.run("systems: zab, duration: 1s", most: 50)
        #expect(record.verdict.reason?.contains("longer than memory has room for") == true, "\(record.verdicts)")
    }

    @Test("a generator that is the limit suggests more threads")
    func advice() async throws {
        var record = try await Self.run("systems: unreplicated, duration: 20ms")
        (record.plan.threads, record.generator.busiestLoopShare) = (nil, 0.99)
        record.host?.processorCount = 8
        #expect(TrialValidity.generatorLimit(record)?.hasSuffix("try --threads 2") == true)
        record.plan.clients = 1
        #expect(TrialValidity.generatorLimit(record)?.contains("--threads") == false)
    }
}
