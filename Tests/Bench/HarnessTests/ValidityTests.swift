import Foundation
import Measurement
import Testing
import Tier

@testable import Harness
@testable import Records

@Suite("A trial's validity", .takingTurns)
struct ValidityTests {
    private func sound() throws -> TrialRecord {
        var record = try RecordExamples.record()
        record.arrivals = ArrivalAccount(offered: 4_000, completed: 4_000)
        for index in record.operations.indices { record.operations[index].errors = [] }
        return record
    }

    private func judged(_ change: (inout TrialRecord) throws -> Void) throws -> Validity {
        var record = try sound()
        try change(&record)
        TrialValidity.judge(&record)
        return record.validity
    }

    private func histogram(_ value: UInt64) -> LatencyHistogram {
        var histogram = LatencyHistogram()
        histogram.record(value, count: 1_000)
        return histogram
    }

    private func activity(total: UInt64, idle: UInt64, steal: UInt64, pressure: UInt64?) throws -> HostActivity {
        let text = """
            {"totalNanoseconds": \(total), "idleNanoseconds": \(idle), "stealNanoseconds": \(steal)
            \(pressure.map { ", \"processorPressureNanoseconds\": \($0)" } ?? "")}
            """
        return try JSONDecoder().decode(HostActivity.self, from: Data(text.utf8))
    }

    @Test("a sound trial is valid")
    func valid() throws {
        let validity = try judged { _ in }
        #expect(validity.isValid)
        #expect(validity.notes.isEmpty, "\(validity.notes)")
    }

    @Test("late wake-ups or a saturated loop make a trial generator-limited; busy users don't")
    func generatorLimited() throws {
        let late = try judged { $0.generator.wakeLateness = histogram(1_500_000) }
        #expect(!late.isValid && late.notes.contains { $0.hasPrefix("generator-limited: woke 15") })
        let busy = try judged { $0.generator.busiestLoopShare = 0.99 }
        #expect(!busy.isValid && busy.notes == ["generator-limited: its loop was busy for 99 % of the window"])
        let prompt = try judged {
            $0.generator.wakeLateness = histogram(900_000)
            $0.generator.backPressureWait = histogram(900_000_000)
            $0.generator.busiestLoopShare = 0.9
        }
        #expect(prompt.isValid)
    }

    @Test("noise that can't be told from a server's own work is noted, and doesn't make the trial invalid")
    func uncheckedNoise() throws {
        for (idle, isNoted) in [(0, true), (3_500_000_000, false)] as [(UInt64, Bool)] {
            let validity = try judged {
                $0.hostActivity = try activity(total: 4_000_000_000, idle: idle, steal: 0, pressure: 1_000_000_000)
                $0.generatorCost.processorNanoseconds = 400_000_000
            }
            #expect(validity.isValid && validity.has(.noiseUnchecked) == isNoted)
        }
    }

    @Test("steal time or contention from other programs marks a noisy host")
    func noisyHost() throws {
        let stolen = try judged {
            $0.hostActivity = try activity(total: 4_000_000_000, idle: 1_000_000_000, steal: 400_000_000, pressure: nil)
        }
        #expect(!stolen.isValid && stolen.notes == ["noisy host: the hypervisor took 10 % of the processors' time"])
        // Two processors for two seconds: own programs use one second, others one and a half.
        func others(used: UInt64, waiting: UInt64) throws -> Validity {
            try judged {
                $0.hostActivity = try activity(
                    total: 4_000_000_000, idle: 3_000_000_000 - used, steal: 0, pressure: waiting)
                $0.server.processorNanoseconds = 700_000_000
                $0.generatorCost.processorNanoseconds = 300_000_000
            }
        }
        let noisy = try others(used: 1_500_000_000, waiting: 1_000_000_000)
        #expect(!noisy.isValid && noisy.notes.contains { $0.hasPrefix("noisy host: other programs used 38 %") })
        #expect(try others(used: 1_500_000_000, waiting: 100_000_000).isValid, "nobody had to wait")
        #expect(try others(used: 400_000_000, waiting: 1_000_000_000).isValid, "the load itself fills the machine")
    }

    @Test(
        "the kernel's work for the servers' syncs is no noise, but a busy loop beside them is",
        arguments: [(900, 1_000, false), (900, 2_000, true), (0, 1_000, true)] as [(UInt64, UInt64, Bool)])
    func ownSyncs(syncs: UInt64, userMilliseconds: UInt64, isNoisy: Bool) throws {
        let validity = try judged {
            $0.hostActivity = try activity(total: 4_000_000_000, idle: 1_000_000_000, steal: 0, pressure: 1_000_000_000)
            $0.hostActivity?.userNanoseconds = userMilliseconds * 1_000_000
            $0.server.processorNanoseconds = 1_000_000_000
            $0.server.userNanoseconds = 500_000_000
            $0.generatorCost = $0.server
            $0.counters.syncs = syncs
        }
        #expect(validity.has(.noisyHost) == isNoisy)
    }

    @Test(
        "a trial without servers is marked beside other programs, and under a quota",
        arguments: [(3_900, 0, false), (2_000, 0, true), (3_900, 500, true)] as [(UInt64, UInt64, Bool)])
    func inProcess(ownMilliseconds: UInt64, throttledMilliseconds: UInt64, isNoisy: Bool) throws {
        let validity = try judged {
            $0.hostActivity = try activity(total: 4_000_000_000, idle: 0, steal: 0, pressure: 1_000_000_000)
            $0.hostActivity?.ownNanoseconds = ownMilliseconds * 1_000_000
            $0.hostActivity?.throttledNanoseconds = throttledMilliseconds * 1_000_000
        }
        #expect(validity.has(.noisyHost) == isNoisy)
    }

    @Test("unplanned drift in throughput marks a trial as not steady")
    func notSteady() throws {
        func drift(_ record: inout TrialRecord) {
            var timeline = Timeline(intervalNanoseconds: 100_000_000)
            for interval in 0..<20 as Range<UInt64> {
                for index in 0..<(100 - 3 * interval) {
                    timeline.recordCompletion(
                        atNanoseconds: interval * 100_000_000 + index * 900_000, latencyNanoseconds: 5_000)
                }
            }
            record.timeline = timeline
        }
        let drifting = try judged { drift(&$0) }
        #expect(!drifting.isValid && drifting.notes.contains { $0.hasPrefix("not steady: throughput drifts") })
        for change in [
            { $0.plan.shape = .ramp(from: 1, to: 0.4) }, { $0.plan.arrival = .burst(size: 5, perSecond: 1_000) },
        ] as [(inout TrialRecord) -> Void] {
            #expect(
                try judged {
                    drift(&$0)
                    change(&$0)
                }.isValid)
        }
    }

    @Test("an unplanned server loss or process stop invalidates a trial")
    func incidents() throws {
        let lost = try judged { $0.incidents = [IncidentRecord(node: 1, end: "it was killed by signal 9")] }
        #expect(!lost.isValid)
        #expect(lost.notes == ["server lost: server 1, without a planned fault: it was killed by signal 9"])
        #expect(lost.gravest == lost.notes)
        let stopped = try judged { $0.incidents = [IncidentRecord(node: 0, stoppedNanoseconds: 700_000_000)] }
        #expect(!stopped.isValid && stopped.notes.contains { $0.hasPrefix("stood still: server 0") })
        let generator = try judged { $0.generator.stoppedNanoseconds = 700_000_000 }
        #expect(!generator.isValid && generator.notes.contains { $0.hasPrefix("stood still: the load generator") })
        #expect(try judged { $0.generator.stoppedNanoseconds = 0 }.isValid)
    }

    @Test("a trial with a planned fault is valid only if the system recovers")
    func planned() throws {
        func afterFault(servedFor intervals: UInt64, isInterrupted: Bool = false, isLock: Bool = false) throws
            -> Validity
        {
            try judged { record in
                if isLock { record.plan.family = .locks }
                record.isInterrupted = isInterrupted
                record.plan.faults = [try TimedFault(parsing: "1s kill 0")]
                record.timeline = Timeline(intervalNanoseconds: 100_000_000)
                for interval in 0..<intervals {
                    record.timeline?.recordCompletion(
                        atNanoseconds: interval * 100_000_000, latencyNanoseconds: 5_000)
                }
                record.operations[0].unserved = LatencyHistogram()
                record.operations[0].unserved?.record(900_000_000, count: 2_000)
            }
        }
        let dead = try afterFault(servedFor: 10)
        #expect(!dead.isValid)
        let note = "errors: the system didn't recover within the window; nothing was answered in the last 1000 ms"
        #expect(dead.notes.contains { $0.hasPrefix(note) })
        #expect(
            try afterFault(servedFor: 10, isLock: true).notes.contains {
                $0.hasPrefix(note) && $0.contains("waiting out its lease")
            })
        #expect(try afterFault(servedFor: 20).isValid)
        #expect(try afterFault(servedFor: 10, isInterrupted: true).notes.contains { $0.contains("interrupted in an") })
    }

    @Test("too few samples or intervals add a note but leave a trial valid")
    func tooFewSamples() throws {
        let few = try judged { record in
            record.operations = [OperationRecord(kind: "get", completed: 100, latency: LatencyHistogram())]
            record.operations[0].latency.record(5_000, count: 100)
            record.arrivals = ArrivalAccount(offered: 100, completed: 100)
        }
        #expect(few.isValid)
        #expect(
            few.notes.contains { $0.hasPrefix("too few samples: p99 needs 368 independent samples; 100 were taken") })
        let short = try judged { $0.timeline = Timeline() }
        #expect(short.isValid && short.notes.contains { $0.hasPrefix("too few samples: 0 intervals") })
    }

    @Test("an unaccounted operation marks a trial as unbalanced")
    func unbalanced() throws {
        let lost = try judged { $0.arrivals = ArrivalAccount(offered: 4_001, completed: 3_999, inFlightAtEnd: 1) }
        #expect(!lost.isValid)
        #expect(lost.notes.contains { $0.hasPrefix("unbalanced: 4001 offered = 3999 completed") })
        #expect(lost.notes.contains { $0.contains("1 unaccounted for") })
    }

    @Test("errors, no completions, out-of-range values and interruptions invalidate a trial")
    func others() throws {
        let failing = try judged { $0.arrivals = ArrivalAccount(offered: 4_000, completed: 3_900, timedOut: 100) }
        #expect(failing.notes.contains { $0.hasPrefix("errors: ") } && !failing.isValid)
        let nothing = try judged {
            $0.operations = []
            $0.arrivals = ArrivalAccount(offered: 5, timedOut: 5)
        }
        #expect(nothing.notes.contains { $0.hasPrefix("nothing completed: 5 offered") } && !nothing.isValid)
        let rejected = try judged { $0.operations[0].latency.record(.max) }
        #expect(rejected.notes.contains { $0.hasPrefix("rejected samples: 1 ") } && !rejected.isValid)
        let cut = try judged { $0.isInterrupted = true }
        #expect(cut.notes == ["interrupted: the trial was interrupted"] && !cut.isValid)
    }
}
