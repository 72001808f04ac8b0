import LoadGeneration
import RESP
import Records
import Synchronization

/// Keeps one trial from filling one running Redis server, before its load and during it.
///
/// If the server hides its memory, only a small load may run. Its room is tried out first, in steps that are smaller
/// than a connection. Each step is one pipeline that allocates, writes once more, and frees. Redis serves no other
/// client in between, so no other client meets the `OOM` error of a step.
package final class RedisRoom {
    /// Sends commands in one write, and returns their answers.
    package typealias Pipeline = ([[String]]) throws -> [RESPValue]

    private static let stepBytes = 32 << 10
    /// A string of this much less than a power of two fills its size class of the allocator.
    private static let headerBytes = 64
    /// The number of keys that the largest step needs: one for each bit of its number, and one for its last write.
    package static let keysNeeded = 9
    /// The bytes that this process's trials may take on each server. Trials in turns have their data there together.
    private static let claims = Mutex<[String: Double]>([:])

    private let state: ServerState
    private let keys: [String]
    private let ask: Pipeline
    private let claim: Double
    /// The command that counts the server's keys; nil if the user may run none.
    private var counter: [String]?
    private var canAllocate = true
    private let isWatched: Bool
    /// Whether the load could matter to a server that only its host's memory limits.
    private let isLarge: Bool

    /// Checks that the server has room for the load.
    ///
    /// - Parameter keys: ``keysNeeded`` keys of the trial that lie on this server.
    package init(
        _ state: ServerState, _ trial: PlannedTrial, allowsEviction: Bool, keys: [String], ask: @escaping Pipeline
    ) throws {
        let claim = ServerState.neededBytes(trial)
        (self.state, self.keys, self.ask, self.claim) = (state, keys, ask, claim)
        isWatched = state.failsWhenFull || !allowsEviction
        isLarge = trial.growsWithoutBound || claim > (state.freeBytes ?? 0) / 100
        // From here on a throw runs `deinit`.
        let all = Self.claims.withLock { claims -> Double in
            claims[state.address, default: 0] += claim
            return claims[state.address] ?? claim
        }
        try state.checkRoom(for: trial, needing: all, allowsEviction: allowsEviction)
        guard state.hidesRoom, !allowsEviction, state.speaksForItself else { return }
        counter = try [["MEMORY", "STATS"], ["DBSIZE"]].first { Self.keyCount(try ask([$0]).first) != nil }
        for steps in 1...Int(all) / Self.stepBytes + 1 where canAllocate {
            guard let sign = try tryOut(steps: steps) else { continue }
            throw TrialError.lacksRoom(
                address: state.address,
                reason:
                    "it hides its memory, and \(sign) at \(Quantity.describe(bytes: Double(steps * Self.stepBytes))) "
                    + "of the \(Quantity.describe(bytes: all)) that the load takes")
        }
    }

    deinit { Self.claims.withLock { $0[state.address, default: 0] -= claim } }

    /// Why the load must stop; nil if it may go on, or if the server doesn't answer.
    package func danger() -> String? {
        guard isWatched else { return nil }
        if state.hidesRoom {
            return ((try? tryOut(steps: 1)) ?? nil).map { "the load was stopped, because \(state.address) \($0)" }
        }
        guard let before = state.freeBytes, state.hasMemoryLimit || isLarge else { return nil }
        var now = state
        try? now.readMemory(ask)
        // The load may take half, so the rest went to other users.
        guard let free = now.freeBytes, free < before / 4 else { return nil }
        return
            "the load was stopped, because \(state.address) has only \(Quantity.describe(bytes: free)) of memory left"
    }

    /// Allocates and frees a number of steps. Returns how the server has shown that it is full; nil if it hasn't.
    private func tryOut(steps: Int) throws -> String? {
        let bits = canAllocate && state.speaksForItself ? keys.indices.dropLast().filter { steps >> $0 & 1 == 1 } : []
        let writes =
            bits.map { ["SETRANGE", keys[$0], "\(Self.stepBytes << $0 - Self.headerBytes)", "x"] }
            + [["SET", keys[keys.count - 1], "x"]]
        let count = counter.map { [$0] } ?? []
        let answers = try ask(count + writes + writes.map { ["DEL", $0[1]] } + count)
        let errors = answers.compactMap { answer -> String? in
            if case .error(let line) = answer { line.text } else { nil }
        }
        if errors.contains(where: { $0.hasPrefix("OOM") }) { return "answered OOM" }
        guard errors.isEmpty else {
            // The load itself will show an error that concerns its own commands.
            canAllocate = false
            return nil
        }
        let lostOwn = answers.dropFirst(count.count + writes.count).prefix(writes.count).contains(.integer(0))
        let lostOthers = counter != nil && Self.keyCount(answers.last) ?? 0 < Self.keyCount(answers.first) ?? 0
        return lostOwn || lostOthers ? "began to evict keys" : nil
    }

    /// Reads the answer to `DBSIZE`, or to `MEMORY STATS`, which counts the keys of all databases.
    private static func keyCount(_ answer: RESPValue?) -> Int64? {
        if case .integer(let count)? = answer { return count }
        return answer.flatMap { ServerState.pairs($0)["keys.count"] }.flatMap { Int64($0) }
    }
}
