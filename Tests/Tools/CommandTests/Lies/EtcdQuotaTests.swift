import Harness
import Testing
import Tier

@Suite("etcd's quota, as different versions and users see it", .needs("etcd"), .slow, .takingTurns)
struct EtcdQuotaTests {
    /// Loads a server that has 1 MiB of its quota free. Returns the run's error, and the writes that found it full.
    private func run(_ system: String, _ conduct: String) async throws -> (value: String, told: Int) {
        try await onThread {
            try LyingProduct.with("etcd", servers: 1, conduct: conduct, oneIn: 1) { addresses in
                let trial = try ConnectedTrial(
                    system, at: addresses,
                    flags: [
                        (.mix, ["put"]), (.valueSize, ["4k"]), (.requests, ["2000"]), (.warmUp, ["0"]),
                        (.duration, ["120s"]),
                    ])
                do {
                    return "\(try trial.verdicts())"
                } catch {
                    return "\(error)"
                }
            }
        }
    }

    @Test(
        "a load never fills the quota",
        arguments: [
            ("etcd", "quota-in-status", "half of what is free"), ("etcd", "quota-in-metrics", "half of what is free"),
            ("etcd", "quota-hidden", "its database's quota neither"),
            ("etcd", "quota-and-size-hidden", "size and quota"),
            ("etcd[free-mib=1]", "quota-and-size-hidden", "half of what is free"),
        ])
    func quota(system: String, conduct: String, words: String) async throws {
        let (error, overflows) = try await run(system, conduct)
        #expect(error.contains(words) && overflows == 0, "\(overflows) writes beyond the quota; \(error)")
    }
}
