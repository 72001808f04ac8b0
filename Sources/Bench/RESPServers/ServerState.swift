import LoadGeneration
import LoopbackRuntime
import RESP
import Records
import UserText

/// A running server's state before a load, and whether it can take that load without harm.
package struct ServerState: Sendable {
    /// The address as the plan has it.
    let address: String
    /// The answer to `INFO`; empty without one.
    package var facts: [String: String] = [:]
    /// Whether a Redis server, or a proxy in front of some, doesn't answer this user's `INFO`.
    package var hidesFacts = false
    /// False for a proxy, which may mix the commands of its clients, or end a connection for a command that it lacks.
    var speaksForItself = true
    /// Whether the server has taken the connection, and answered nothing.
    var isSilent = false
    /// The events of a load for which clients may get a message.
    var notifiedEvents: Set<String> = []
    /// Whether it is a node of a Redis Cluster that spreads keys over several nodes.
    var isSharded = false
    /// Whether it copies a primary, and so may answer reads with old values.
    package var isReplica = false
    /// Whether it is a primary, which copies no other server.
    package var isPrimary = false

    package init(address: String, facts: [String: String] = [:]) { (self.address, self.facts) = (address, facts) }

    /// The bytes of a connection in Redis besides its requests, and the overhead of the allocator's size classes.
    private static let bytesOfConnection = 40_000.0
    private static let allocationFactor = 1.25
    /// The most that a load may take on a server that hides its memory.
    private static let mostHiddenBytes = Double(4 << 20)

    private func number(_ name: String) -> Double? {
        facts[name].flatMap { Double($0) }.flatMap { $0.isFinite && $0 >= 0 ? $0 : nil }
    }

    var hasMemoryLimit: Bool { number("maxmemory") ?? 0 > 0 }

    /// Whether the server refuses all users' writes when it is full.
    var failsWhenFull: Bool { hasMemoryLimit && evictionPolicy == nil }

    /// Whether it isn't known how much memory the server has left.
    var hidesRoom: Bool { hidesFacts && number("maxmemory") != 0 && freeBytes == nil }

    /// The memory that is left under `maxmemory`, or else on the server's host; nil if the server doesn't say.
    var freeBytes: Double? {
        guard let used = number("used_memory") else { return nil }
        let limit = hasMemoryLimit ? number("maxmemory") : number("total_system_memory")
        return limit.flatMap { $0 > 0 ? max(0, $0 - used) : nil }
    }

    /// The policy by which a full server deletes keys; nil if it never does.
    package var evictionPolicy: String? {
        guard hasMemoryLimit, let policy = facts["maxmemory_policy"], policy != "noeviction" else { return nil }
        return Printable.line(String(policy.prefix(40)))
    }

    /// The ID of the server's process. It is nil for coordbench's nodes, which may share a process.
    var run: String? { facts["coordbench_wire_version"] == nil ? facts["run_id"] : nil }

    package var evictedKeys: UInt64? { facts["evicted_keys"].flatMap { UInt64($0) } }

    /// The check that couldn't be made.
    package var doubt: String? {
        hidesRoom ? "\(address) doesn't answer this user's INFO, so its free memory isn't known" : nil
    }

    /// `sentinel` or `cluster` if the load's keys are on other servers than this one; otherwise nil.
    package func mode(keyPrefix: String?) -> String? {
        if facts["redis_mode"] == "sentinel" || facts["server_mode"] == "sentinel" { return "sentinel" }
        // The keys of one hash tag are all on one node, which a single address leads to.
        let tag = keyPrefix?.drop { $0 != "{" }.dropFirst() ?? ""
        return isSharded && (tag.first == "}" || !tag.contains("}")) ? "cluster" : nil
    }

    /// Checks that the server is of the kind that the trial needs, and that the load leaves its other users alone.
    package func check(_ trial: PlannedTrial, allowsEviction: Bool) throws(TrialError) {
        try checkFit(trial, leavesSpare: !allowsEviction)
        try checkRoom(for: trial, needing: Self.neededBytes(trial), allowsEviction: allowsEviction)
        guard floodsSubscribers(trial), !allowsEviction else { return }
        throw .wouldDisturb(
            address: address,
            reason: "it has subscribers to keyspace notifications (notify-keyspace-events), which would get a message "
                + "for each \(notifiedEvents.sorted().joined(separator: " or ")), and be disconnected if they fall behind"
        )
    }

    /// The checks that also a server without other users must pass.
    ///
    /// - Parameter leavesSpare: whether a quarter of the free connections must stay free.
    func checkFit(_ trial: PlannedTrial, leavesSpare: Bool) throws(TrialError) {
        let isFollowed = ServerIdentity.managed.contains(trial.systemName) && trial.variant != trial.systemName
        if isSharded, !isFollowed, trial.connect.count > 1 || mode(keyPrefix: trial.workload.keyPrefix) != nil {
            throw .redisCluster(address: address)
        }
        if !isFollowed, mode(keyPrefix: nil) == "sentinel" { throw .sentinel(address: address) }
        guard let most = number("maxclients"), let present = number("connected_clients"),
            Double(trial.clients) > (most - present) * (leavesSpare ? 0.75 : 1)
        else { return }
        throw .refusesConnection(
            address: address,
            reason:
                "it takes \(MetricText.number(most)) clients (maxclients) and has \(MetricText.number(present)), and "
                + "the load has \(trial.clients) more" + (leavesSpare ? "; a quarter of the rest must stay free" : ""))
    }

    /// The memory that a trial's keys and connections take in one server.
    static func neededBytes(_ trial: PlannedTrial) -> Double {
        allocationFactor * trial.dataBytes
            + Double(trial.clients) * (bytesOfConnection + 2 * Double(trial.inFlight) * trial.meanValueBytes)
    }

    /// Redis doubles a string's buffer when an append fills it, and may do so for all keys at once.
    private static let growthFactor = 2 * allocationFactor

    /// The most operations that a trial may send in one second. Without a steady rate, that is a limit of the server.
    private static func fastestRate(of trial: PlannedTrial) -> Double {
        let limit = min(2e6, 2e9 / max(1, trial.meanValueBytes))
        guard trial.search == nil, trial.isSteadyLoad, let rate = trial.offeredPerSecond else { return limit }
        return min(limit, rate)
    }

    /// Refuses a load that would take more than half of the free memory. No flag allows it to make others' writes fail.
    func checkRoom(for trial: PlannedTrial, needing needed: Double, allowsEviction: Bool) throws(TrialError) {
        let takes = "the load takes about \(Quantity.describe(bytes: needed))"
        let grows = "appended values grow without a bound"
        if hidesRoom || isSilent {
            guard !allowsEviction, trial.growsWithoutBound || needed > Self.mostHiddenBytes else { return }
            throw .wouldDisturb(
                address: address,
                reason: "it doesn't answer this user's INFO, so a load may take only "
                    + "\(Quantity.describe(bytes: Self.mostHiddenBytes)) of its memory, and "
                    + "\(trial.growsWithoutBound ? grows : takes); grant INFO, or lower --key-count or --value-size")
        }
        guard let free = freeBytes, failsWhenFull || !allowsEviction else { return }
        // The host's memory fills slowly enough for the watch during the load.
        let isGrowing = trial.growsWithoutBound && hasMemoryLimit
        // Such a doubling is faster than the watch, so all appends must fit.
        let seconds = Double(trial.warmUpNanoseconds + trial.windowNanoseconds) / 1e9
        let mostPerSecond = (free / 2 - needed) / Self.growthFactor / max(1, trial.meanValueBytes) / max(0.001, seconds)
        if isGrowing, failsWhenFull, needed <= free / 2, Self.fastestRate(of: trial) > mostPerSecond {
            throw .wouldFill(address: address, free: Quantity.describe(bytes: free), mostPerSecond: Int(mostPerSecond))
        }
        guard (isGrowing && !allowsEviction) || needed > free / 2 else { return }
        let left = "has \(Quantity.describe(bytes: free)) left, half of which must stay free, and "
        let situation = left + (needed <= free / 2 ? grows : takes)
        if let policy = evictionPolicy {
            throw .wouldEvict(address: address, reason: "it evicts keys when it is full (\(policy)) and \(situation)")
        }
        let limit = hasMemoryLimit ? "it answers all writes with OOM when it is full (noeviction) and" : "its host"
        if needed <= free / 2 {
            throw .wouldDisturb(address: address, reason: "\(limit) \(situation); choose another --mix")
        }
        throw .lacksRoom(address: address, reason: "\(limit) \(situation)")
    }
}

// The questions that `INFO` doesn't answer.
extension ServerState {
    /// Finds out what else bears on a load's harm. A question that the user may not ask stays open.
    package mutating func learn(_ ask: RedisRoom.Pipeline) throws {
        guard speaksForItself, facts["coordbench_wire_version"] == nil, mode(keyPrefix: nil) != "sentinel" else {
            return
        }
        if hidesFacts {
            for answer in try ask([["CONFIG", "GET", "maxmemory"], ["CONFIG", "GET", "maxmemory-policy"]]) {
                for (name, value) in Self.pairs(answer) { facts[name.replacing("-", with: "_")] = value }
            }
            if hasMemoryLimit { try readMemory(ask) }
        }
        let hasPatterns = number("pubsub_patterns") ?? 0 > 0
        guard hasPatterns || number("pubsub_channels") ?? 0 > 0 else { return }
        let answers = try ask([["CONFIG", "GET", "notify-keyspace-events"], ["PUBSUB", "CHANNELS", "__keyevent@*"]])
        guard let flags = answers.first.flatMap({ Self.pairs($0)["notify-keyspace-events"] }) else { return }
        var channels: [String] = []
        if case .array(let names)? = answers.last { for case .bulk(let name) in names { channels.append(name.text) } }
        notifiedEvents = Self.notified(flags: flags, channels: channels, hasPatterns: hasPatterns)
    }

    /// The deletions at a trial's end that a subscriber's default buffer of 8 MB takes easily.
    private static let harmlessDeletions = 10_000

    /// Whether subscribers may get more messages than those for the removal of a few keys.
    private func floodsSubscribers(_ trial: PlannedTrial) -> Bool {
        let isRemovalAlone =
            notifiedEvents.isSubset(of: ["del", "expire"])
            && trial.allKinds.isSubset(of: ["get", "put", "cas", "increment", "append"])
        return !notifiedEvents.isEmpty && !(isRemovalAlone && trial.mostKeys <= Self.harmlessDeletions)
    }

    /// The events of a load that may reach a subscriber. Redis doesn't list the patterns, so any of them may match.
    static func notified(flags: String, channels: [String], hasPatterns: Bool) -> Set<String> {
        let classes: [(flag: Character, events: [String])] = [
            ("$", ["set", "incrby", "append"]), ("g", ["del", "expire"]),
        ]
        let events = classes.filter { flags.contains($0.flag) || flags.contains("A") }.flatMap(\.events)
        guard !events.isEmpty, flags.contains("E") || flags.contains("K") else { return [] }
        let named = flags.contains("E") ? channels.map { String($0.split(separator: ":").last ?? "") } : []
        return hasPatterns ? Set(events) : Set(events).intersection(named)
    }

    /// Reads the memory in use.
    mutating func readMemory(_ ask: RedisRoom.Pipeline) throws {
        guard let answer = try ask([hidesFacts ? ["MEMORY", "STATS"] : ["INFO", "memory"]]).first else { return }
        if hidesFacts {
            facts["used_memory"] = Self.pairs(answer)["total.allocated"]
        } else {
            facts.merge(try ControlConnection.facts(answer)) { $1 }
        }
    }

    /// The texts and numbers in an array of names and values.
    package static func pairs(_ answer: RESPValue) -> [String: String] {
        guard case .array(let items) = answer else { return [:] }
        var pairs: [String: String] = [:]
        for place in stride(from: 1, to: items.count, by: 2) {
            guard case .bulk(let name) = items[place - 1] else { continue }
            if case .bulk(let value) = items[place] { pairs[name.text] = value.text }
            if case .integer(let value) = items[place] { pairs[name.text] = "\(value)" }
        }
        return pairs
    }
}
