import Measurement
import ProtocolKit
import Records
import Verification

// The findings about a finished trial.
extension DescribedServers {
    /// The counts that grow during a window, at one moment.
    struct Reading: Sendable {
        let time = MonotonicClock.now()
        /// The processor time of what stands between the load and the system.
        let adapters: [UInt64]
        let network: UInt64
        /// See ``ClientEvidence/writers``.
        let writers: UInt64
        let committedWriters: UInt64
    }

    /// The share of a processor above which a process with one thread can't go faster.
    private static let busyShare = 0.9

    func noteWindowEdge() {
        let reading = Reading(
            adapters: adapters.value?.processorNanoseconds ?? [],
            network: (nodes ?? adapters.value?.network)?.processorNanoseconds ?? 0,
            writers: UInt64(evidence.writers.load(ordering: .relaxed)),
            committedWriters: UInt64(evidence.committedWriters.load(ordering: .relaxed)))
        readings.update { $0.append(reading) }
    }

    /// The growth of a count within the windows.
    private func growth(_ count: (Reading) -> UInt64) -> UInt64 {
        let counts = readings.value.map(count)
        return stride(from: 1, to: counts.count, by: 2).reduce(0) { $0 + counts[$1] - min(counts[$1 - 1], counts[$1]) }
    }

    func observe(_ trial: TrialRecord, _ control: Control) -> ServerObservation {
        var seen = lent?.servers.observe(trial, control) ?? ServerObservation()
        // The driver takes the nodes for running servers, and would warn of what stays on them.
        seen.notesOnViolation = seen.notes + seen.notesOnViolation
        seen.notes =
            hasFoundWriters.value
            ? [
                "all nodes took writes, so the clients used them all; with 'writers: all' beside driver:, the load starts sooner"
            ] : []
        seen.notes += rejoining.value.comparison.notes
        seen.doubtOfRoles = doubtOfRoles
        if let note = noteOnSlowLeader(in: trial) { seen.notes.append(note) }
        if let backlog = adapters.value?.backlog?.value, backlog.hasWithheld {
            let error = backlog.wasCrowded ? "up to twice as long as it was" : "an eighth too long"
            seen.notes.append(
                "requests outlasted their timeout in the adapter, so few new ones were sent; an outage may read "
                    + "\(error). Give the library a timeout of its own")
        }
        addCost(of: trial, to: &seen)
        if system.file.service == .lists, lent == nil {
            seen.drift = "each read returns a whole list, so the figures fall as the lists grow"
        }
        if let blindSpot = blindSpot(in: trial) { seen.blindSpots.append(blindSpot) }
        if (try? check()) != nil { seen.absence = rejoining.value.absence }
        guard let nodes else { return seen }
        let violation = Verdict.combined((trial.verdicts + findings).map(\.verdict)).counterexample
        if let violation { seen.messages = nodes.events(around: violation, values: values) }
        if trial.happenedFaults.contains(where: \.isRestart) {
            seen.notesOnViolation.append(
                "Maelstrom itself never restarts a node; to survive that, a node must keep its state in $DATA")
        }
        return seen
    }

    /// Why a history without a violation proves nothing.
    private func blindSpot(in record: TrialRecord) -> String? {
        do { try check() } catch { return "\(error)".replacing(/\n\s*/, with: "; ") }
        if let absence = rejoining.value.absence { return absence }
        if growth(\.writers) > 0, growth(\.committedWriters) == 0 { return "no transaction that writes has committed" }
        // Transactions that only read keep their kind of operation in service.
        if growth(\.writers) > 0, let last = record.faults.last, let time = last.happenedAfterNanoseconds,
            let start = readings.value.first?.time, evidence.lastCommit.load(ordering: .relaxed) < start + time
        {
            return "no transaction that writes has committed after '\(last.fault)'"
        }
        let count = evidence.unanswered.load(ordering: .relaxed)
        guard count > 0, record.plan.faults.isEmpty, !record.isInterrupted, let adapters = adapters.value else {
            return nil
        }
        let trouble =
            "or another never answered \(count) \(count == 1 ? "request" : "requests"); after a timeout of its own, an adapter answers with error 0"
        return adapters.describe(0, trouble).replacing(/\n\s*/, with: "; ")
    }

    /// The adapters and the network count as a part of the load generator.
    private func addCost(of record: TrialRecord, to seen: inout ServerObservation) {
        let all = readings.value
        guard case let time = Double(growth(\.time)), time > 0 else { return }
        let (each, network) = (all[0].adapters.indices.map { node in growth { $0.adapters[node] } }, growth(\.network))
        let sum = each.reduce(0, +)
        let own = record.generatorCost.processorNanoseconds ?? 0
        seen.adapterNanoseconds = sum + network
        let percent = { (used: UInt64) in "\(Int((100 * Double(used) / time).rounded())) % of a processor" }
        if let busiest = each.max(), (Self.busyShare...1.1).contains(Double(busiest) / time) {
            seen.adapterLimit = "the adapter is the bottleneck: it used \(percent(busiest))"
        } else if Double(network) > Self.busyShare * time {
            seen.adapterLimit = "the network of messages is the bottleneck: it used \(percent(network))"
        } else if let servers = record.server.processorNanoseconds, sum > max(servers, own), Double(sum) > time / 2,
            let host = record.hostActivity,
            host.idleNanoseconds < host.totalNanoseconds / 4
        {
            seen.notes.append(record.warningOfBusyAdapters)
        }
    }
}
