import Health
import LoopbackRuntime

/// What one Sentinel knows that bears on a failover.
struct SentinelReport {
    static let source = "Redis's documentation of Sentinel"

    let name: String
    let view: SentinelView
    /// The answer to `SENTINEL REPLICAS`; nil if the user may not ask.
    let replicas: [[String: String]]?
    let isTilted: Bool

    var memberView: MemberView {
        var own = MemberView(of: name, scope: "sentinels")
        own.claims[.leader] = "\(view.primary)"
        own.claims[.members] = view.sentinels.map { "\($0) \($0 == 1 ? "Sentinel" : "Sentinels")" }
        return own
    }

    /// The votes that it needs for a failover; nil if the user may not ask.
    private var needed: Int? {
        guard view.peers != nil, let total = view.sentinels, let quorum = view.facts["quorum"].flatMap({ UInt16($0) })
        else { return nil }
        return max(Int(quorum), total / 2 + 1)
    }

    /// - Parameters:
    ///   - primaries: the servers that answer as a primary.
    ///   - hasSpare: whether a sound replica answers.
    static func findings(on all: [SentinelReport], primaries: [SocketAddress], hasSpare: Bool) -> [HealthFinding] {
        guard let best = all.max(by: { $0.view.reached < $1.view.reached }), let needed = best.needed,
            let total = best.view.sentinels
        else { return [HealthFinding(.unknown, .failover, "the Sentinels don't show each other to this login")] }
        let reached = best.view.reached
        let unable = all.compactMap { one in
            one.obstacle(primaries: primaries, hasSpare: hasSpare, othersHaveQuorum: reached >= needed).map {
                "the Sentinel \(one.name) \($0)"
            }
        }
        let isHopeless = unable.count == all.count || total - unable.count < needed
        var findings = unable.map {
            HealthFinding(
                isHopeless ? .failure : .warning, .failover, $0,
                advice: "Read its log, and check its auth-pass, its quorum and its links."
            ).ifLasting($0)
        }
        if reached <= needed {
            let count = "\(reached) of \(total) Sentinels are in reach, and a failover needs \(needed)"
            findings.append(
                HealthFinding(
                    reached < needed ? .failure : .warning, .failover,
                    (reached < needed ? "there is no quorum: " : "") + count,
                    advice: reached < total
                        ? "Bring the other Sentinels back. If they are gone for good, run SENTINEL RESET on one at a time."
                        : "Run at least 3 Sentinels, with a quorum of most.",
                    source: source))
        }
        if all.count < needed {
            findings.append(
                HealthFinding(
                    .unknown, .failover,
                    "\(all.count) of the \(total) Sentinels answered, and a failover needs \(needed)",
                    advice: "Give --connect the address of every Sentinel."))
        }
        return findings
    }

    /// Why it couldn't lead a failover, in words that follow its name; nil if it could.
    private func obstacle(primaries: [SocketAddress], hasSpare: Bool, othersHaveQuorum: Bool) -> String? {
        if isTilted { return "is in TILT mode, and takes no action" }
        if !primaries.isEmpty, !primaries.contains(view.primary) {
            return "names \(view.primary), which isn't the primary"
        }
        if !primaries.isEmpty, !view.facts.isEmpty, !Self.isWatched(view.facts) {
            return "can't use the primary, although that is up"
        }
        let usable = replicas?.filter { Self.isWatched($0) && $0["slave-priority"] != "0" }
        // A replica can ask not to be listed.
        let listsAll = view.facts["num-slaves"].flatMap { Int($0) } ?? 0 <= replicas?.count ?? 0
        if hasSpare, listsAll, usable?.isEmpty == true { return "can't use any replica" }
        guard othersHaveQuorum, let needed, view.reached < needed else { return nil }
        return "has \(view.reached) of the \(needed) votes that it needs"
    }

    /// A Sentinel learns a server's run ID from `INFO`, which it asks for every 10 s.
    private static func isWatched(_ server: [String: String]) -> Bool {
        SentinelView.isReached(server) && server["runid"] != ""
            && server["info-refresh"].flatMap { Int($0) } ?? 0 < 30_000
    }
}
