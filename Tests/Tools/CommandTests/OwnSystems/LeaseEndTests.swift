import Records
import Testing
import Tier

@Suite("Leases must end after faults", .needs("python3"), .slow, .takingTurns, .serialized, .timeLimit(.minutes(10)))
struct LeaseEndTests {
    private static let flags = "--think 5ms --warm-up 0s --duration 3s --lease 3s --fault '1s kill 1 for 500ms'"

    private static let renewing = "adapter: \(OwnSystem.python("renewing_adapter.py"))"

    private static func requests(lease: String) -> String {
        """
        http:
            acquire: {method: PUT, path: /locks/$LOCK, body: $OWNER \(lease), busy: 409}
            release: {method: PUT, path: /locks/$LOCK, body: $OWNER 0, not-held: 409}
        """
    }

    private func run(way: String, client: String, leases: Bool = true, nodes: Int = 3, flags: String = Self.flags)
        async throws -> (
            record: TrialRecord, text: String
        )
    {
        let text = """
            service: lock
            promise: exclusive
            leases: \(leases)
            options: {way: \(way)}
            nodes: \(nodes)
            start: \(OwnSystem.python("shared_log.py"))
            client:
              \(client)
            """
        let run = try await OwnSystem.run(text, flags)
        return (try #require(run.records.first, "\(run.result.testDescription)"), run.result.testDescription)
    }

    @Test("the default window outlasts a lease whose release a fault has lost")
    func window() async throws {
        let text = "service: lock\npromise: exclusive\nstart: sleep 1\nclient: {adapter: cat}\n"
        let result = try await OwnSystem.run(text, "--fault '1s kill 0 for 1s' --dry-run").result
        #expect(result.output.contains(" 15 s"), "\(result.testDescription)")
    }

    @Test(
        "one node with endless leases gets no pass", .enabled(if: Tier.isAll),
        arguments: [("endless", "$LEASE_MS"), ("timeless", "$LEASE_MS"), ("endless", "3000")])
    func endless(way: String, lease: String) async throws {
        let (record, text) = try await run(way: way, client: Self.requests(lease: lease))
        #expect(record.verdict.reason?.contains("never released was still held") == true, "\(text)")
    }

    @Test("nor under a pause of the holder, who releases in the end", .enabled(if: Tier.isAll))
    func pausedHolder() async throws {
        let (record, text) = try await run(
            way: "sound", client: Self.requests(lease: "none"), flags: "--fault '1s pause holder for 2s'")
        #expect(record.verdict.reason?.contains("never released was still held") == true, "\(text)")
    }

    @Test("locks without leases pass only if the file says so", .enabled(if: Tier.isAll), arguments: [true, false])
    func noLeases(leases: Bool) async throws {
        let (record, text) = try await run(way: "sound", client: Self.requests(lease: "none"), leases: leases)
        #expect(leases ? record.verdict.reason?.contains("leases: false") == true : record.verdict.isCorrect, "\(text)")
    }

    @Test(
        "a lost reply must not leave them held", .enabled(if: Tier.isAll), arguments: ["sound", "orphaning", "denying"])
    func cutWithoutLeases(way: String) async throws {
        let (record, text) = try await run(
            way: way, client: Self.renewing, leases: false, nodes: 1,
            flags: "--think 300ms --lease 3s --timeout 3s --fault '1s partition c0|rest for 500ms'")
        let isStuck = record.verdict.reason?.contains(/reply was lost|never granted again/) == true
        #expect(way == "sound" ? record.verdict.isCorrect && record.untested == nil : isStuck, "\(text)")
    }

    @Test("a library may renew its locks for as long as it runs", .enabled(if: Tier.isAll))
    func sessions() async throws {
        let (record, text) = try await run(way: "sound", client: Self.renewing)
        #expect(record.verdict.isCorrect && record.untested == nil, "\(text)")
    }

    @Test("the reason names a further adapter that has failed to start", .enabled(if: Tier.isAll))
    func failedAdapter() async throws {
        let command = "test $COORDBENCH_ADAPTER = 0 || exit 7; exec \(OwnSystem.python("renewing_adapter.py"))"
        let (record, text) = try await run(
            way: "sound", client: "adapter: |\n    \(command)", nodes: 1,
            flags: Self.flags.replacing("kill 1", with: "kill 0"))
        #expect(record.verdict.reason?.contains(/a further adapter ended .* 7/) == true, "\(text)")
    }

    @Test("its renewals don't hide a lease that only the second restart loses", .enabled(if: Tier.isAll))
    func secondRestart() async throws {
        let flags = "--think 5ms --warm-up 0s --duration 9s --lease 3s --fault '1s kill 0 for 300ms'"
        let (record, text) = try await run(
            way: "relapse", client: Self.renewing, nodes: 1, flags: flags + " --fault '6s kill 0 for 300ms'")
        #expect(record.verdict.reason?.contains("never released was still held") == true, "\(text)")
    }

    @Test("a grant that comes after its deadline is released", .enabled(if: Tier.isAll))
    func lateGrant() async throws {
        let flags = "--clients 1 --key-count 1000 --keys uniform --timeout 1s --lease 3s --fault '2s pause 0 for 200ms'"
        let (record, text) = try await run(
            way: "late", client: Self.renewing, nodes: 1, flags: flags + " --think 5ms --warm-up 0s --duration 4s")
        #expect(record.verdict.isCorrect, "\(text)")
    }

    @Test("it is a violation if another client has held the lock all that time")
    func lateSecondGrant() async throws {
        let flags = "--clients 2 --in-flight 1 --key-count 1 --hold 3s --timeout 500ms --warm-up 0s --duration 4s"
        let (record, text) = try await run(way: "tardy", client: Self.renewing, nodes: 1, flags: flags)
        #expect(record.verdict.isViolated && text.contains("after its timeout"), "\(text)")
    }

    @Test(
        "a library that sets the lease in a second step gets no pass", .enabled(if: Tier.isAll),
        arguments: ["1s kill holder", "1s partition c0|rest for 500ms"])
    func secondStep(fault: String) async throws {
        let (record, text) = try await run(way: "steps", client: Self.renewing, nodes: 1, flags: "--fault '\(fault)'")
        #expect(record.verdict.reason?.contains("killed within a request") == true, "\(text)")
    }

    @Test("rivals that take an ended lease over together are a violation", .enabled(if: Tier.isAll))
    func racyTakeover() async throws {
        let (record, text) = try await run(
            way: "racy", client: Self.requests(lease: "$LEASE_MS"), nodes: 1, flags: "--fault '1s kill holder'")
        #expect(record.verdict.isViolated && text.contains("own testers"), "\(text)")
    }

    @Test("the requests of a killed holder's further users end too", .enabled(if: Tier.isAll))
    func killedUsers() async throws {
        let (record, text) = try await run(
            way: "slow", client: Self.requests(lease: "$LEASE_MS"), nodes: 1,
            flags: "--clients 2 --lease 3s --timeout 10s --duration 12s --fault 'every 1s kill holder for 100ms'")
        #expect(record.verdict.isCorrect, "\(text)")
    }

    @Test("renewals don't hide a release that ignores the owner", .enabled(if: Tier.isAll))
    func carelessRelease() async throws {
        let (record, text) = try await run(
            way: "careless", client: Self.renewing, nodes: 1, flags: "--rate 20 --fault '1s pause holder for 2s'")
        #expect(record.verdict.isViolated, "\(text)")
    }

    @Test(
        "a release that checks the owner in a step of its own is a violation", .enabled(if: Tier.isAll),
        arguments: ["1s pause holder for 2s", "1s partition c0|rest for 500ms"])
    func checkedRelease(fault: String) async throws {
        let (record, text) = try await run(
            way: "checking", client: Self.renewing, nodes: 1, flags: "--fault '\(fault)'")
        #expect(record.verdict.isViolated && text.contains("two steps"), "\(text)")
    }

    @Test("so is a release that checks only the clock", .enabled(if: Tier.isAll))
    func timedRelease() async throws {
        let (record, text) = try await run(
            way: "timing", client: Self.renewing, nodes: 1, flags: "--fault '1s pause holder for 2s'")
        #expect(record.verdict.isViolated && text.contains("ignore the owner"), "\(text)")
    }

    @Test(
        "so is a request that ignores the owner only after a failure", .enabled(if: Tier.isAll),
        arguments: ["forcing", "restoring", "cleaning", "assuming"])
    func fallback(way: String) async throws {
        let (record, text) = try await run(
            way: way, client: Self.renewing, nodes: 1, flags: "--fault '1s partition c0|rest for 500ms'")
        #expect(record.verdict.isViolated, "\(text)")
    }

    @Test("a library that renews a lock after a failed release gets no pass", .enabled(if: Tier.isAll))
    func failedRelease() async throws {
        // With so light a load, the cut itself hardly ever meets a release.
        let flags = "--think 300ms --lease 1s --timeout 3s --fault '1s partition c0|rest for 1s'"
        let (record, text) = try await run(way: "clinging", client: Self.renewing, nodes: 1, flags: flags)
        #expect(record.verdict.reason?.contains(/a release failed|never granted again/) == true, "\(text)")
    }

    @Test(
        "nor one that keeps a lock after the reply to its acquisition was lost", .enabled(if: Tier.isAll),
        arguments: ["orphaning", "counting", "impatient"])
    func lostReply(way: String) async throws {
        let lease = way == "impatient" ? "8s" : "1s"
        let flags = "--think 300ms --lease \(lease) --timeout 3s --fault '1s partition c0|rest for 1s'"
        let (record, text) = try await run(way: way, client: Self.renewing, nodes: 1, flags: flags)
        #expect(record.verdict.reason?.contains(/reply was lost|never granted again/) == true, "\(text)")
    }

    @Test(
        "the pause of a named client tests late releases too", .enabled(if: Tier.isAll),
        arguments: [renewing, requests(lease: "$LEASE_MS")])
    func namedClient(client: String) async throws {
        let (record, text) = try await run(
            way: "careless", client: client, nodes: 1, flags: "--fault '1s pause c0 for 500ms'")
        #expect(record.verdict.isViolated, "\(text)")
    }

    @Test("without the filter, a pass says that no request was held back", .enabled(if: Tier.isAll))
    func unfilteredRelease() async throws {
        let (record, text) = try await run(
            way: "sound", client: Self.renewing + "\nwatch-connections: false", nodes: 1,
            flags: "--fault '1s pause holder for 200ms'")
        #expect(record.untested?.contains("'watch-connections' is off") == true, "\(text)")
    }

    @Test("a renewal that checks the owner in a step of its own is a violation", .enabled(if: Tier.isAll))
    func checkedRenewal() async throws {
        let (record, text) = try await run(
            way: "overwriting", client: Self.renewing, nodes: 1, flags: "--fault '1s pause holder for 2s'")
        #expect(record.verdict.isViolated && text.contains("two steps"), "\(text)")
    }

    @Test(
        "a sound library passes every test of late releases, also if a pause ends its process",
        .enabled(if: Tier.isAll), arguments: ["sound", "quitting"])
    func soundRelease(way: String) async throws {
        let (record, text) = try await run(
            way: way, client: Self.renewing, flags: "--fault '1s pause holder for 200ms'")
        #expect(record.verdict.isCorrect && record.untested == nil, "\(text)")
    }

    @Test(
        "sound clients pass the tests that follow a cut", .enabled(if: Tier.isAll),
        arguments: [renewing, requests(lease: "$LEASE_MS")])
    func soundInCut(client: String) async throws {
        let (record, text) = try await run(
            way: "sound", client: client, nodes: 1, flags: "--lease 3s --fault '1s partition c0|rest for 500ms'")
        #expect(record.verdict.isCorrect && record.untested == nil, "\(text)")
    }

    @Test("a busy holder's release that is refused at first isn't sent twice", .enabled(if: Tier.isAll))
    func refusedRelease() async throws {
        let (record, text) = try await run(
            way: "shedding", client: Self.requests(lease: "$LEASE_MS") + "\n    not-done: [503]", nodes: 1,
            flags: Self.flags.replacing("kill 1", with: "kill 0"))
        #expect(record.verdict.isCorrect, "\(text)")
    }

    @Test("a crash between a lock and its lease gets no pass", .enabled(if: Tier.isAll))
    func halfDone() async throws {
        let (record, text) = try await run(
            way: "halved", client: Self.requests(lease: "$LEASE_MS"), nodes: 1,
            flags: Self.flags.replacing("kill 1", with: "kill 0"))
        #expect(record.verdict.reason?.contains("still held") == true, "\(text)")
    }
}
