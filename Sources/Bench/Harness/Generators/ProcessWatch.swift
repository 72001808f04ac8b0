import LoopbackRuntime
import Measurement
import Ranks
import Records

/// The resources that a process, its generators' loops and its machine used in a trial's windows.
struct ProcessUse: Sendable, Codable {
    var elapsedNanoseconds: UInt64 = 0
    /// Nil without a window.
    var own: ProcessCost?
    /// The processor time of each loop.
    var loops: [UInt64] = []
    /// The processor time of the rank's messenger.
    var messengerNanoseconds: UInt64 = 0
    var activity: HostActivity?
    /// See ``SpeedProbe``.
    var speeds: [Double]?
    /// How long the process was stopped; nil if the kernel doesn't say.
    var stoppedNanoseconds: UInt64?

    var loopNanoseconds: UInt64 { loops.reduce(0, &+) }

    /// Replaces each amount that adds up with a part of it.
    mutating func scale(by part: (UInt64) -> UInt64) {
        elapsedNanoseconds = part(elapsedNanoseconds)
        loops = loops.map(part)
        messengerNanoseconds = part(messengerNanoseconds)
        activity?.scale(by: part)
        let amounts: [WritableKeyPath<ProcessCost, UInt64?>] = [
            \.processorNanoseconds, \.userNanoseconds, \.systemNanoseconds, \.voluntarySwitches, \.involuntarySwitches,
            \.allocations, \.allocatedBytes,
        ]
        for amount in amounts {
            let whole = own?[keyPath: amount]
            own?[keyPath: amount] = whole.map(part)
        }
    }
}

/// Samples this process and its machine at the start and end of each window.
final class ProcessWatch {
    private struct Reading {
        var stopped: UInt64?
        var time: UInt64
        var own: ResourceUsage
        var loops: [UInt64]
        var messenger: UInt64
        var host: HostActivity?
    }

    private let loops: [EventLoop]
    private let isRank: Bool
    private let standstill: StandstillWatch?
    private var begun: Reading?
    private(set) var use = ProcessUse()

    /// - Parameter start: starts the watch for standstills, which a process without generators doesn't need.
    /// - Throws: ``DeploymentError`` if that fails, since a trial that stood still would then pass as valid.
    init(_ loops: [EventLoop], isRank: Bool, start: () throws -> StandstillWatch) throws(DeploymentError) {
        (self.loops, self.isRank) = (loops, isRank)
        do {
            standstill = loops.isEmpty ? nil : try start()
        } catch {
            throw DeploymentError("the thread that notices a stopped generator or server can't start: \(error)")
        }
        use.loops = loops.map { _ in 0 }
    }

    func begin() { begun = read() }

    func end() {
        guard let first = begun.take() else { return }
        let (last, isFirst) = (read(), use.own == nil)
        use.elapsedNanoseconds += last.time &- first.time
        let own = ProcessCost(last.own.since(first.own))
        if isFirst { use.own = own } else { use.own?.add(own) }
        for place in loops.indices { use.loops[place] &+= last.loops[place] &- first.loops[place] }
        use.messengerNanoseconds += last.messenger - min(first.messenger, last.messenger)
        let activity = first.host.flatMap { last.host?.since($0) }
        if let activity, !isFirst { use.activity?.add(activity) } else { use.activity = activity }
        guard let before = first.stopped, let after = last.stopped else { return }
        use.stoppedNanoseconds = (use.stoppedNanoseconds ?? 0) + after - before
    }

    private func read() -> Reading {
        Reading(
            stopped: standstill?.stoppedNanoseconds, time: MonotonicClock.now(), own: ResourceUsage.ofThisProcess(),
            loops: loops.map { loop in loop.ask { loop.usage.processorNanoseconds } },
            messenger: isRank ? RankLink.messengerNanoseconds : 0, host: try? HostActivity.now())
    }
}
