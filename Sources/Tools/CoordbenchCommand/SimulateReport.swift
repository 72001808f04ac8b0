import Records
import Harness
import ProtocolKit
import Reporting
import Simulation

/// The result of a campaign, printable as text or JSON.
struct SimulateReport {
    let request: SimulateRequest
    let summary: SimulationCampaign.Summary
    /// The first failure after shrinking, or nil if nothing failed or it wasn't shrunk.
    let shrunk: ShrunkFailure?
    let isInterrupted: Bool

    var status: ExitStatus {
        if summary.failureCount > 0 { return .violated }
        if isInterrupted { return .interrupted }
        return summary.unknownCount > 0 || summary.seeds == 0 ? .inconclusive : .done
    }

    /// The verdict and any failure first, and then the work that was done.
    var text: String {
        var parts = [style.paragraph(verdict) + blocking]
        for (place, result) in (summary.failures + summary.unknown).prefix(10).enumerated() {
            if place == 0, let shrunk, shrunk.result.seed == result.seed {
                parts.append(describe(result, shrunk))
            } else {
                parts.append(
                    style.paragraph("seed \(result.seed) \(result.outcome)") + style.command(command(seed: result.seed))
                )
            }
        }
        if let resume { parts.append(["stopped early; the rest:"] + style.command(resume)) }
        var facts = totals.split(separator: "\n").map(String.init)
        let circumstances = request.setting.circumstances
        if !circumstances.isEmpty {
            facts.append("circumstances: " + circumstances.map(Self.quoted).joined(separator: " "))
        }
        if case .script = request.setting.options.faults, let missed = summary.coverage.ownEvents[Coverage.missedOrders]
        {
            facts.append(
                "warning: the script's orders had no effect in \(missed) case\(missed == 1 ? "" : "s"): they were refused, or "
                    + "their node was down; --trace shows which")
        }
        parts += [facts.flatMap { style.paragraph($0) }, [SimulateCoverage(summary).text(width: style.width)]]
        return parts.map { $0.joined(separator: "\n") }.joined(separator: "\n\n")
    }

    private static func count(_ number: Int, _ noun: String) -> String { "\(number) \(noun)\(number == 1 ? "" : "s")" }

    private var style: TextStyle { Terminal.style }

    private var verdict: String {
        "\(Self.count(summary.seeds, "run")) of \(request.variant): \(summary.passed) passed, \(summary.failureCount) violated, \(summary.unknownCount) unknown"
    }

    /// Blocking breaks no promise, so a pass alone would hide it.
    private var blocking: [String] {
        let count = summary.coverage[.participantBlocked]
        guard count > 0 else { return [] }
        let mean = Quantity.describe(nanoseconds: summary.coverage[.blockedMilliseconds] * 1_000_000 / count)
        return style.paragraph(
            "A participant was blocked \(count == 1 ? "once" : "\(count) times"), for \(mean) on average: it had voted yes, and "
                + "kept its locks until it learnt the outcome.")
    }

    private var totals: String {
        let perCore = summary.stepsPerSecond / Double(max(1, summary.workers))
        let cores = summary.workers == 1 ? "one core" : "\(summary.workers) cores, \(Int(perCore)) on each"
        return """
            \(summary.steps) steps checked, \(Int(summary.stepsPerSecond)) a second on \(cores)
            \(summary.answered) operations answered, \(summary.failed) refused, \(summary.indeterminate) of unknown \
            effect\(answerTimes)
            \(Quantity.describe(nanoseconds: summary.virtualNanoseconds)) of virtual time in \
            \(Quantity.describe(nanoseconds: summary.elapsedNanoseconds))
            """
    }

    /// A further line on the time that operations took, and on the command that measures it.
    private var answerTimes: String {
        let times = summary.answerTimes
        guard let mean = times.meanNanoseconds else { return "" }
        return "\nan answer took \(Quantity.describe(nanoseconds: UInt64(mean))) on average and at most "
            + "\(Quantity.describe(nanoseconds: times.longestNanoseconds)); 'run --runtime simulator' measures latency and outages"
    }

    private func describe(_ result: SimulationResult, _ shrunk: ShrunkFailure) -> [String] {
        let options = shrunk.options
        let minimal = shrunk.isMinimal ? "none of them can be left out" : "there may be fewer"
        let found =
            "found with \(Self.count(shrunk.originalFaults, "fault")) and \(request.setting.options.operations) operations:"
        let smallest =
            "shrunk in \(shrunk.replays) runs to \(Self.count(shrunk.script.count, "fault")) (\(minimal)) and \(options.operations) "
            + "operations on \(options.nodes) nodes by \(Self.count(options.clients, "client")) with \(Self.count(options.usersPerClient, "user")):"
        var lines = style.paragraph("seed \(result.seed) \(result.outcome)")
        lines += style.paragraph(found, after: "  ") + style.command(command(seed: result.seed), indent: 4)
        lines += style.paragraph(smallest, after: "  ")
        lines += shrunk.script.map { "    @\(DurationText.write($0.nanoseconds)) \($0.fault)" }
        lines += style.paragraph("\(shrunk.result.outcome)", after: "  ")
        return lines + ["  replay it with its trace:"] + style.command(command(shrunk), indent: 4)
    }

    /// The command that runs the remaining seeds.
    var resume: String? {
        guard isInterrupted, let next = summary.nextSeed else { return nil }
        return command(seeds: "\(next)..\(request.seeds.upperBound)", isTrace: false)
    }

    /// The command that runs one seed again, with its trace.
    func command(seed: UInt64) -> String { command(seeds: "\(seed)", isTrace: true) }

    /// The command that runs a shrunk failure again, with its trace.
    func command(_ shrunk: ShrunkFailure) -> String {
        let fault: String
        if case .none = request.faults {
            fault = "none"
        } else {
            // An empty script differs from no faults: the seed still randomises the network, disks and clocks.
            fault = FaultScript.write(shrunk.script)
        }
        return command(seeds: "\(shrunk.options.seed)", isTrace: true, fault: fault, shrunk.options)
    }

    private func command(
        seeds: String, isTrace: Bool, fault: String? = nil, _ shrunk: SimulationOptions? = nil
    ) -> String {
        let flags = request.flags
        var words = ["coordbench simulate '\(request.variant)' --seeds \(seeds)"]
        func add(_ flag: String, _ value: String, unless usual: String = "") {
            if value != usual { words.append("--\(flag) \(Self.quoted(value))") }
        }
        if let nodes = shrunk?.nodes ?? flags.nodes { add("nodes", "\(nodes)") }
        let (options, usual) = (shrunk ?? request.setting.options, request.setting.usual)
        add("operations", "\(options.operations)", unless: "\(usual.operations)")
        add("clients", "\(options.clients)", unless: "\(usual.clients)")
        add("users", "\(options.usersPerClient)", unless: "\(usual.usersPerClient)")
        add("workload", flags.workload ?? "")
        add("keys", "\(options.workload.keyCount)", unless: "\(usual.workload.keyCount)")
        add("fault", fault ?? flags.fault ?? "")
        add("region-matrix", flags.regionMatrix ?? "")
        add("delay", flags.delay ?? "")
        add("durability", options.durability.rawValue, unless: Durability.synced.rawValue)
        add("mutation", flags.mutation ?? "")
        for clause in flags.circumstances where fault == nil || !SimulationOptions.choosesFaults(clause) {
            add("with", clause)
        }
        if isTrace { words.append("--trace") }
        return words.joined(separator: " ")
    }

    /// Quotes a word for the shell if necessary.
    private static func quoted(_ word: String) -> String {
        let isPlain = word.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "-_=,./:".contains($0)) }
        return isPlain
            ? word
            : "'"
                + word.split(separator: "'", omittingEmptySubsequences: false)
                .joined(separator: "'\\''") + "'"
    }
}
