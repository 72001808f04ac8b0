import Measurement

/// Some generators' progress, in a form that can be added up.
package struct ProgressFigures: Sendable, Codable {
    var stage: TrialProgress.Stage
    var elapsedNanoseconds: UInt64 = 0
    var completed: UInt64 = 0
    var errors: UInt64 = 0
    /// Useful operations per second, over the last second; nil before there is a figure.
    var perSecond: Double?
    /// The latencies of the last second.
    var latency = LatencyHistogram.packed(layout: .timeline)

    package mutating func add(_ other: ProgressFigures) {
        completed += other.completed
        errors += other.errors
        perSecond = perSecond.map { $0 + (other.perSecond ?? 0) }
        latency.add(other.latency)
    }

    /// - Parameter earlier: the figures of the trial's earlier blocks.
    package func progress(after earlier: LoadFigures?) -> TrialProgress {
        let kinds = stage == .measuring || stage == .judging ? earlier?.kinds ?? [] : []
        let percentiles = perSecond == nil ? nil : latency.values(atPercentiles: [50, 99])
        return TrialProgress(
            stage: stage, elapsedNanoseconds: elapsedNanoseconds,
            completed: kinds.reduce(completed) { $0 + $1.completedInWindow },
            errors: kinds.reduce(errors) { $0 + $1.errorCount }, perSecond: perSecond, p50Nanoseconds: percentiles?[0],
            p99Nanoseconds: percentiles?[1])
    }
}

extension LoadSession {
    package func progress() -> ProgressFigures {
        loop.ask { [self] in
            load.recorder.endBurst()
            if recorder.overtime != nil { return ProgressFigures(stage: .judging) }
            switch phase {
            case .prologue: return ProgressFigures(stage: .preparing)
            case .rest where recorder.windowNanoseconds == 0: return ProgressFigures(stage: .preparing)
            case .warmUp: return ProgressFigures(stage: .warmUp)
            case .window: return recorder.progress(.measuring, at: MonotonicClock.now())
            case .rest, .drain, .epilogue, .ended: return recorder.progress(.judging, at: recorder.windowEnd)
            }
        }
    }
}

extension LoadRecorder.Kind {
    fileprivate var errorCount: UInt64 { errors.reduce(dropped + leftOver, +) }
}

extension LoadRecorder {
    /// How many intervals of the timeline make up the last second.
    private static var recentIntervals: UInt64 { 10 }

    fileprivate func progress(_ stage: TrialProgress.Stage, at now: UInt64) -> ProgressFigures {
        var progress = ProgressFigures(stage: stage, elapsedNanoseconds: min(sinceStart(now), windowNanoseconds))
        let length = kinds.first?.timeline.intervalNanoseconds ?? 1
        let last = progress.elapsedNanoseconds / length
        let first = last - min(last, Self.recentIntervals - 1)
        var completed: UInt64 = 0
        progress.latency = LatencyHistogram(layout: .timeline)
        for kind in kinds {
            progress.completed += kind.completedInWindow
            progress.errors += kind.errorCount
            if !kind.isFollowUp { completed += kind.timeline.add(since: Int(first), to: &progress.latency) }
        }
        // The timeline has nothing of earlier blocks.
        let recent =
            progress.elapsedNanoseconds - min(progress.elapsedNanoseconds, max(first * length, earlierNanoseconds))
        if recent >= length { progress.perSecond = Double(completed) * 1e9 / Double(recent) }
        return progress
    }
}
