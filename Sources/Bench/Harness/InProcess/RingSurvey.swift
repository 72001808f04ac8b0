import Workload
import Deployments
import Placement
import ProtocolKit
import Verification

/// The balance, the moved keys and the agreement of a ring that is known only by its answers.
struct RingSurvey {
    enum Promise: String {
        /// Processes agree if they have seen the same changes.
        case deterministic
        /// Also, a change moves only the keys that must move.
        case minimal
        /// Also, processes agree if they have the same nodes, in whatever order those came and went.
        case consistent
    }

    private static let batch = 5_000
    /// The most keys by which two processes are compared.
    private static let comparedKeys = 50_000

    /// The nodes that leave, and then join, in each round of a long series of changes.
    private static let churnRounds = [2, 3, 1, 3]
    private static let churnKeys = 2_000

    private let keys: [String]
    /// The first nodes, and then the one that joins.
    private let names: [String]
    /// The nodes of a further ring. The last name is the start of the others, as `node1` is of `node10`.
    private let lookalikes: [String]
    /// The last of those behind a digit. With a point's number before each name, the two would share points.
    private let numberedLookalike: String
    private let ids: [String: PlacementNodeID]
    private(set) var lookups = 0
    private(set) var verdicts: [JudgedProperty] = []
    var crowds: [RingCrowd]
    /// What a pass leaves out, with a comma and the reason.
    private(set) var untested: String?
    /// The first answer that named no member.
    private var stranger: String?

    struct Figures {
        let balance: PlacementBalance
        let add: PlacementDisruption
        let remove: PlacementDisruption
        let removesAnyNode: Bool
    }

    init(nodes: Int, keys count: Int, seed: UInt64) {
        crowds = [.twins, .large(seed: seed)]
        var random = SeededGenerator(seed: seed)
        keys = (0..<count).map { _ in "k" + String(random.next() >> 8, radix: 36) }
        names = (0...nodes).map { "node-\(seed)-\($0)" }
        lookalikes = ["0", "1", "2", ""].map { "node-\(seed)-\(nodes + 1)\($0)" }
        numberedLookalike = "1" + lookalikes[lookalikes.count - 1]
        let all = names + lookalikes + [numberedLookalike]
        ids = Dictionary(uniqueKeysWithValues: zip(all, (UInt32(0)...).lazy.map(PlacementNodeID.init)))
    }

    /// - Parameter start: gives an empty ring in a new process.
    mutating func run(_ promise: Promise, seed: UInt64, start: () throws -> any NamedRing) throws -> Figures {
        func ring(of members: [String]) throws -> any NamedRing {
            let ring = try start()
            for name in members { try ring.add(name) }
            return ring
        }
        let first = Array(names.dropLast())
        let newcomer = names[first.count]
        let growing = try ring(of: first)
        let before = try owners(in: growing, among: first)
        try growing.add(newcomer)
        let grown = try owners(in: growing, among: names)

        let shrinking = try ring(of: first)
        compare(
            "agreement", before, try owners(in: shrinking, among: first, isSample: true),
            "two processes with the same nodes")
        let counts = before.count(by: PlacementNode.numbered(first.count))
        // Some functions can remove only the last node.
        let preferred = first[counts.dropLast().firstIndex { $0 > 0 } ?? 0]
        guard let leaver = try [preferred, first[first.count - 1]].first(where: shrinking.remove) else {
            throw DeploymentError("the ring refused to remove even its last node")
        }
        let rest = first.filter { $0 != leaver }
        let shrunk = try owners(in: shrinking, among: rest)

        let figures = Figures(
            balance: PlacementBalance(keysByNode: counts, weights: first.map { _ in 1 }, shares: .exact, seed: seed),
            add: PlacementMoves(from: before, to: grown, gainer: ids[newcomer]).disruption(
                keys: keys.count, minimum: 1 / Double(names.count)),
            remove: PlacementMoves(from: before, to: shrunk, leavers: [ids[leaver]].compactMap(\.self)).disruption(
                keys: keys.count),
            removesAnyNode: leaver == preferred)
        // A ring may keep a trace of the node that has left, which shows only after the next change.
        try shrinking.add(newcomer)
        let regrown = try owners(in: shrinking, among: rest + [newcomer])
        try shrinking.add(leaver)
        let restored = try owners(in: shrinking, among: names, isSample: true)
        if promise != .deterministic {
            judge("monotoneOnAdd", figures.add, when: "a node joined")
            judge("monotoneOnRemove", figures.remove, when: "a node left")
            let moves = PlacementMoves(from: shrunk, to: regrown, gainer: ids[newcomer])
            judge("monotoneOnAdd", moves.disruption(keys: keys.count), when: "a node joined after another had left")
        }
        if promise == .consistent {
            let rebuilt = try owners(in: try ring(of: rest.reversed()), among: rest, isSample: true)
            compare("updateEqualsRebuild", shrunk, rebuilt, "two processes that got the same nodes in another order")
            compare("updateEqualsRebuild", grown, restored, "after a node had left and come back to one, two processes")
        }
        let gainOfLookalike = try judgeLookalikes(promise, in: ring(of:))
        try judgeChurn(promise, seed: seed, in: ring(of:))
        try judgeReplacement(in: ring(of:))
        let gains = [(grown, newcomer), (regrown, newcomer), (restored, leaver)].map { owners, joiner in
            owners.ids.count { $0 == ids[joiner] }
        }
        for crowd in crowds where promise != .deterministic && stranger == nil {
            guard verdicts.allSatisfy(\.verdict.isCorrect) else { break }
            judge(crowd, promise, start: start)
        }
        judgeMembership(counts, gained: min(gains.min() ?? 0, gainOfLookalike))
        return figures
    }

    private mutating func judge(_ crowd: RingCrowd, _ promise: Promise, start: () throws -> any NamedRing) {
        let found: RingCrowd.Findings
        do {
            found = try crowd.examine(comparingOrders: promise == .consistent, start: start)
        } catch let refusal as RingCrowd.Refusal {
            untested = "collisions among \(crowd.names.count) nodes, because \(Self.firstLine(of: refusal.cause))"
            return
        } catch {
            let reason = "with nodes that may share a point, \(Self.firstLine(of: error))"
            verdicts.append(JudgedProperty(property: "shared-points", verdict: .unknown(reason: reason), basis: reason))
            return
        }
        lookups += found.lookups
        stranger = found.stranger
        if found.nodes < crowd.names.count || 2 * found.keys < crowd.mostKeys {
            let keys = "placed only \(found.keys) of \(crowd.mostKeys) keys"
            let shortfall = found.nodes < crowd.names.count ? "added only \(found.nodes) nodes" : keys
            untested =
                "collisions among \(crowd.names.count) nodes, because the ring \(shortfall) in "
                + "\(DurationText.write(crowd.nanoseconds)); a longer --duration gives it more time"
        }
        let setting = crowd.areChosen ? "with names chosen to collide in 32 bits" : "with \(found.nodes) nodes"
        if let move = found.reordered.first {
            add(
                "updateEqualsRebuild", isBroken: true,
                "\(setting), the order of the nodes decided \(found.reordered.count) of \(found.keys) keys: "
                    + "\(move.key) went to \(move.from), and in reverse order to \(move.to)")
        }
        if let move = found.strays.first {
            add(
                "monotoneOnRemove", isBroken: true,
                "\(setting), \(found.strays.count) of \(found.keys) keys moved when other nodes left: "
                    + "\(move.key) from \(move.from) to \(move.to)")
        }
    }

    private static func firstLine(of error: any Error) -> Substring { "\(error)".prefix { $0 != "\n" } }

    /// A ring may remove nodes by a prefix, or hash a name and a number without a separator.
    ///
    /// - Returns: how many keys the last of those nodes got.
    private mutating func judgeLookalikes(_ promise: Promise, in ring: ([String]) throws -> any NamedRing) throws -> Int
    {
        let all = [names[0], numberedLookalike] + lookalikes
        let (rest, leaver) = (Array(all.dropLast()), all[all.count - 1])
        let others = "names like it (\(numberedLookalike), \(lookalikes[0]))"
        let shrinking = try ring(all)
        let before = try owners(in: shrinking, among: all, isSample: true)
        let gain = before.ids.count { $0 == ids[leaver] }
        if promise == .consistent {
            let reversed = try owners(in: try ring(all.reversed()), among: all, isSample: true)
            compare(
                "updateEqualsRebuild", before, reversed,
                "two processes that got \(leaver) and \(others) in another order")
        }
        guard promise != .deterministic, try shrinking.remove(leaver) else { return gain }
        let shrunk = try owners(in: shrinking, among: rest, isSample: true)
        let event = "\(leaver) left a ring with \(others)"
        let moves = PlacementMoves(from: before, to: shrunk, leavers: [ids[leaver]].compactMap(\.self))
        judge("monotoneOnRemove", moves.disruption(keys: before.ids.count), when: event, of: before.ids.count)
        guard promise == .consistent else { return gain }
        let rebuilt = try owners(in: try ring(rest), among: rest, isSample: true)
        compare("updateEqualsRebuild", shrunk, rebuilt, "after \(event), two processes with the same nodes")
        return gain
    }

    /// A change may damage a ring's own tables, which shows only in a later one.
    private mutating func judgeChurn(_ promise: Promise, seed: UInt64, in ring: ([String]) throws -> any NamedRing)
        throws
    {
        var random = SeededGenerator(seed: seed)
        var members = Array(names.prefix(4) + lookalikes.dropLast())
        let changing = try ring(members)
        var latest = try owners(in: changing, among: members, isSample: true, most: Self.churnKeys)
        func judgeChange(_ property: String, _ event: String, _ moves: (PlacementOwners) -> PlacementMoves) throws {
            let present = try owners(in: changing, among: members, isSample: true, most: Self.churnKeys)
            let count = present.ids.count
            if promise != .deterministic {
                judge(property, moves(present).disruption(keys: count), when: "\(event) after other changes", of: count)
            }
            latest = present
        }
        for count in Self.churnRounds {
            var gone: [String] = []
            for _ in 0..<count {
                let choices = [members[Int(random.below(UInt64(members.count - 1)))], members[members.count - 1]]
                guard let leaver = try choices.first(where: changing.remove) else { return }
                members.removeAll { $0 == leaver }
                gone.append(leaver)
                let (earlier, leavers) = (latest, [ids[leaver]].compactMap(\.self))
                try judgeChange("monotoneOnRemove", "\(leaver) left") {
                    PlacementMoves(from: earlier, to: $0, leavers: leavers)
                }
            }
            for joiner in gone {
                try changing.add(joiner)
                members.append(joiner)
                let (earlier, gainer) = (latest, ids[joiner])
                try judgeChange("monotoneOnAdd", "\(joiner) joined") {
                    PlacementMoves(from: earlier, to: $0, gainer: gainer)
                }
            }
        }
        guard promise == .consistent else { return }
        let rebuilt = try owners(in: try ring(members), among: members, isSample: true, most: Self.churnKeys)
        compare("updateEqualsRebuild", latest, rebuilt, "after many changes in one, two processes with the same nodes")
    }

    /// A ring may refresh its table at the next lookup, and only if the number of nodes has changed.
    private mutating func judgeReplacement(in ring: ([String]) throws -> any NamedRing) throws {
        let members = Array(lookalikes.dropLast())
        let (replaced, watched) = (try ring(members), try ring(members))
        _ = try owners(in: replaced, among: members, isSample: true, most: Self.churnKeys)
        guard let leaver = try [members[0], members[members.count - 1]].first(where: replaced.remove) else { return }
        try replaced.add(names[0])
        let rest = members.filter { $0 != leaver }
        let direct = try owners(in: replaced, among: rest + [names[0]], isSample: true, most: Self.churnKeys)
        guard try watched.remove(leaver) else { return }
        _ = try owners(in: watched, among: rest, isSample: true, most: Self.churnKeys)
        try watched.add(names[0])
        let stepwise = try owners(in: watched, among: rest + [names[0]], isSample: true, most: Self.churnKeys)
        let subject = "after a node was replaced, two processes that differ only in their earlier lookups"
        compare("agreement", direct, stepwise, subject)
    }

    private mutating func owners(
        in ring: any NamedRing, among members: [String], isSample: Bool = false, most: Int = comparedKeys
    ) throws -> PlacementOwners {
        let asked = keys.prefix(isSample ? most : keys.count)
        let known = Dictionary(uniqueKeysWithValues: zip(members, members.compactMap { ids[$0] }))
        var found: [PlacementNodeID] = []
        for start in stride(from: 0, to: asked.count, by: Self.batch) {
            let batch = asked[start...].prefix(Self.batch)
            // A ring that hands its nodes out in turn would agree with itself on keys in the same order.
            let answers =
                isSample
                ? Array(try ring.nodes(of: ArraySlice(batch.reversed())).reversed()) : try ring.nodes(of: batch)
            found += answers.map { known[$0] ?? PlacementNodeID(rawValue: .max) }
            stranger = stranger ?? Set(answers).filter { known[$0] == nil }.min()
        }
        lookups += found.count
        return PlacementOwners(found)
    }

    private mutating func compare(
        _ property: String, _ all: PlacementOwners, _ sample: PlacementOwners, _ subject: String
    ) {
        let count = all.differences(to: sample)
        add(property, isBroken: count > 0, "\(subject) placed \(count) of \(sample.ids.count) keys differently")
    }

    private mutating func judge(
        _ property: String, _ change: PlacementDisruption, when event: String, of count: Int? = nil
    ) {
        let strays = change.movedBetweenSurvivors
        add(
            property, isBroken: strays > 0,
            "when \(event), \(strays) of \(count ?? keys.count) keys moved between other nodes")
    }

    /// A ring that ignores most nodes, or the one that joins, moves no key in vain either.
    private mutating func judgeMembership(_ counts: [Int], gained: Int) {
        let used = counts.count { $0 > 0 }
        if let stranger {
            // It explains the other violations, so it comes first.
            let summary =
                "a key was placed on \(String(stranger.prefix(60)).debugDescription), which was no member then"
            let verdict = Verdict.violated(Counterexample(summary: summary))
            verdicts.insert(JudgedProperty(property: "membership", verdict: verdict, basis: summary), at: 0)
        } else if gained == 0 || 2 * used <= counts.count {
            let reason =
                gained == 0 ? "a node that joined got no key" : "only \(used) of \(counts.count) nodes got a key"
            verdicts.append(JudgedProperty(property: "membership", verdict: .unknown(reason: reason), basis: reason))
        } else {
            add("membership", isBroken: false, "\(lookups) lookups named a member")
        }
    }

    /// A property has one verdict: its first violation, or else its first pass.
    private mutating func add(_ property: String, isBroken: Bool, _ basis: String) {
        let judged = JudgedProperty(
            property: property, verdict: isBroken ? .violated(Counterexample(summary: basis)) : .correct, basis: basis)
        guard let place = verdicts.firstIndex(where: { $0.property == property }) else {
            return verdicts.append(judged)
        }
        if isBroken, verdicts[place].verdict.isCorrect { verdicts[place] = judged }
    }
}
