import ProtocolKit

/// Decides when the ``SecondTries`` give up.
struct Patience: Sendable {
    /// The next three count the waves since the last progress.
    private static let mostIdleWaves = 64
    private static let idleWavesBeforePieces = 32
    /// A wave with an unanswered operation may have taken a whole timeout.
    private static let mostSlowWaves = 5
    private static let longestOutage = UInt64.seconds(300)

    /// Whether the bank outlives the run, so that its refunds must sit out an outage.
    var isShared = false
    /// The wave after the last one in which a try got further.
    private var firstIdleWave = 0
    private var slowWaves: Set<Int> = []
    /// How often in a row the balances from this account on weren't answered.
    private var failedReads: [UInt32: Int] = [:]
    /// The idle waves in which reads failed, so that no try could be sent.
    private var unreadWaves = 0
    private var now: UInt64 = 0
    private var lastProgress: UInt64?
    /// Whether an operation since then has ended in a way that an outage can explain.
    private var hasTrouble = false

    mutating func note(time: UInt64, isTrouble: Bool) {
        now = max(now, time)
        lastProgress = lastProgress ?? now
        if isTrouble { hasTrouble = true }
    }

    mutating func noteProgress(inWave wave: Int) {
        firstIdleWave = wave + 1
        slowWaves = []
        unreadWaves = 0
        lastProgress = now
        hasTrouble = false
    }

    mutating func noteSlowWave(_ wave: Int) { slowWaves.insert(wave) }

    mutating func noteRead(from first: UInt32, hasFailed: Bool) {
        let isFirstOfWave = failedReads[first] == failedReads.values.max()
        if hasFailed, isFirstOfWave { unreadWaves += 1 }
        failedReads[first] = hasFailed ? failedReads[first, default: 0] + 1 : nil
    }

    var hasFailedReads: Bool { !failedReads.isEmpty }

    var givesUpReads: Bool { !awaitsRecovery && failedReads.values.contains { $0 >= Self.mostSlowWaves } }

    var awaitsRecovery: Bool { isShared && hasTrouble && now - (lastProgress ?? now) < Self.longestOutage }

    func idleWaves(before wave: Int) -> Int { max(0, wave - firstIdleWave) }

    func isStalled(inWave wave: Int) -> Bool {
        idleWaves(before: wave) - unreadWaves >= Self.mostIdleWaves || slowWaves.count >= Self.mostSlowWaves
    }

    func suspectsLimit(inWave wave: Int) -> Bool { idleWaves(before: wave) - unreadWaves >= Self.idleWavesBeforePieces }
}
