import Records
import Analysis
import Foundation
import Harness
import Reporting

/// Runs `coordbench compare` on existing results folders.
struct CompareFolders {
    let folders: [String]
    let output: String?
    let format: ComparisonFormat?

    func run(_ options: ComparisonOptions) throws {
        if let first = folders.first, folders.count == 1 {
            let results = try ResultsFolder.load(from: first)
            guard results.records.contains(where: { $0.plan.pairing != nil }) else {
                throw ComparisonError.notPaired(first)
            }
            // An interrupted comparison is analysed up to the interruption. Damaged data is an error.
            var options = options
            if options.metrics.isEmpty { options.metrics = try Self.metrics(of: results.run.commandLine) }
            for problem in results.problems {
                guard case .cutOff = problem else { throw problem }
                Terminal.note("\(problem)")
                options.isCutOff = true
            }
            return try ComparisonPrinting.finish(
                Comparison.paired(results.records, options: options), to: output ?? first, format: format)
        }
        let places = folders.map { URL(fileURLWithPath: $0).resolvingSymlinksInPath().standardizedFileURL.path }
        if places[0] == places[1] { throw ComparisonError.sameFolder(folders[0]) }
        let sides = try folders.map { folder in
            guard let results = try GateFolder.resultsOfGateOrRun(in: folder) else {
                throw RecordError.notResults(path: folder)
            }
            _ = try results.complete()
            return results
        }
        let result = try Comparison.unpaired(sides[0], sides[1], options: options)
        let place = try RunPlace.make(.comparison, title: "compare \(folders.joined(separator: " "))", output: output)
        defer { Terminal.leave(place) }
        place.measured()
        try ComparisonPrinting.finish(result, to: place.path, format: format)
    }
}

extension CompareFolders {
    /// Returns the metrics named on a recorded command line, if any.
    static func metrics(of commandLine: [String]) throws -> [ComparedMetric] {
        var names: [String] = []
        for (place, word) in commandLine.enumerated() {
            if word == "--metric", place + 1 < commandLine.count { names.append(commandLine[place + 1]) }
            if word.hasPrefix("--metric=") { names.append(String(word.dropFirst("--metric=".count))) }
        }
        let parsed = try names.flatMap { $0.split(separator: ",") }.map { try ComparedMetric(parsing: String($0)) }
        return parsed.uniqued()
    }
}

/// Finishes a comparison: writes its files, prints the result and sets the exit code.
enum ComparisonPrinting {
    /// - Parameter folder: nil if nothing was measured, in which case no files are written.
    static func finish(
        _ result: ComparisonOutcome, to folder: String?, format: ComparisonFormat?, isInterrupted: Bool = false,
        failure: (any Error)? = nil
    ) throws {
        let report = try folder.map { folder throws(RecordError) in try ComparisonReport.write(result, to: folder) }
        switch format {
        case .markdown: try Terminal.write(ComparisonReport.markdown(of: result))
        case .json: try Terminal.write(String(decoding: try result.encoded(), as: UTF8.self))
        case nil: try Terminal.write(ComparisonReport.text(of: result, in: Terminal.style), isStyled: true)
        }
        Terminal.note(report.map { "report: \($0)" } ?? "nothing was measured, so no results were saved")
        if let failure { throw failure }
        let status = isInterrupted && result.verdict != .violated ? .interrupted : ExitStatus(result.verdict)
        if status != .done { throw EndedWith(status: status) }
    }
}

extension ExitStatus {
    /// The status of a comparison.
    init(_ verdict: ComparisonVerdict) {
        switch verdict {
        case .violated: self = .violated
        case .regressed: self = .thresholdFailed
        case .inconclusive: self = .inconclusive
        case .changed, .improved, .noChangeShown: self = .done
        }
    }
}
