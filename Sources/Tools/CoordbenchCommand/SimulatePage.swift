import Glibc
import Harness
import InputFiles
import ProtocolKit
import Records
import Reporting
import Simulation

/// The page of `simulate --output`: one run of a campaign, played again with its trace.
struct SimulatePage {
    private let report: SimulateReport

    init(_ report: SimulateReport) { self.report = report }

    /// Refuses a path that has anything but an earlier page or an empty file, or that can't be written. This is checked
    /// before the campaign takes its time.
    static func checkPlace(_ path: String) throws(ScenarioError) {
        func refuse(_ reason: String) -> ScenarioError {
            ScenarioError("'\(path)' \(reason)", at: .commandLine("--output"))
        }
        let folder = path.lastIndex(of: "/").map { String(path[...$0]) } ?? "."
        guard !path.isEmpty, access(folder, W_OK | X_OK) == 0 else {
            throw refuse("isn't in a folder that can be written to")
        }
        var status = stat()
        if lstat(path, &status) != 0, errno == ENOENT { return }
        var head = [UInt8](repeating: 0, count: 512)
        if status.st_mode & S_IFMT == S_IFREG, let file = fopen(path, "r") {
            defer { fclose(file) }
            let count = fread(&head, 1, head.count, file)
            if status.st_size == 0 || String(decoding: head.prefix(count), as: UTF8.self).contains(SpaceTimePage.marker)
            {
                return
            }
        }
        throw refuse("exists, and is no page of 'coordbench simulate'; name a new file, such as run.html")
    }

    func write(to path: String) throws {
        let request = report.request
        var options = report.shrunk?.options ?? request.setting.options
        if report.shrunk == nil {
            options.seed = (report.summary.failures + report.summary.unknown).first?.seed ?? request.seeds.lowerBound
        }
        options.traceLimit = 64 << 20
        let result = try Simulation(request.setting.system, options: options).run()
        let page = SpaceTimePage(
            title: "\(request.variant), seed \(result.seed)\(report.shrunk == nil ? "" : ", shrunk")",
            verdict: Self.verdict(of: result), isViolated: result.outcome.isViolated,
            isCorrect: result.outcome == .passed,
            command: report.shrunk.map(report.command) ?? report.command(seed: result.seed),
            events: Self.events(of: result))
        try AtomicFile.write(try page.html(), to: path)
        Terminal.note("diagram: \(path)")
    }

    private static func verdict(of result: SimulationResult) -> String {
        switch result.outcome {
        case .passed: "Correct: \(result.verdicts.map(\.property).listed()). Every invariant held after each step."
        case .violated(let reason): "VIOLATED: \(reason)."
        case .unknown(let reason): "Unproved: \(reason)."
        }
    }

    /// A judge finds its violation after the run. It is then marked after the operation that can't be explained.
    private static func events(of result: SimulationResult) -> [TraceEvent] {
        guard result.violation == nil, let example = result.verdicts.lazy.compactMap(\.verdict.counterexample).first
        else { return result.events }
        let wrong = example.events.last { $0.isOffender == true } ?? example.events.last
        let end = wrong?.endNanoseconds.map { $0 - min($0, SimulationResult.startNanoseconds) }
        let time = end ?? result.events.last?.nanoseconds ?? 0
        var events = result.events
        let place = end.flatMap { end in events.firstIndex { $0.nanoseconds == end && $0.kind == .operation } }
        events.insert(TraceEvent(at: time, .violation, example.summary), at: place.map { $0 + 1 } ?? events.count)
        return events
    }
}
