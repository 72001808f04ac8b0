import Measurement
import Records
import UserText

/// Why a baseline's file can't be used.
public enum BaselineError: Error, Hashable, Sendable, CustomStringConvertible {
    case missing(path: String)
    case damaged(path: String, line: Int, reason: String)
    case otherSchema(path: String, found: String)

    public var description: String {
        switch self {
        case .missing(let path):
            "there is no baseline \(path): make one with 'coordbench baseline update results/latest' and commit it"
        case .damaged(let path, let line, let reason):
            "\(path):\(line): \(reason); correct the line, or restore the file from the repository"
        case .otherSchema(let path, let found):
            "\(path) has schema '\(found)', this program reads '\(Baseline.currentSchema)': use the coordbench that "
                + "wrote it, or name another folder with --baseline"
        }
    }
}

/// The file format: sorted CSV (RFC 4180) with one figure per line, so that changes are easy to review in a diff.
extension Baseline {
    static let columns = ["section", "subject", "operation", "metric", "value", "lowest", "highest", "repetitions"]

    /// The file's contents, which are deterministic.
    public var text: String {
        var rows = [Self.columns, ["schema", "", "", "", Self.currentSchema, "", "", ""]]
        if let host {
            rows += Self.facts(of: host).map { ["host", "", "", $0.fact, $0.value, "", "", ""] }
        }
        if let toolchain {
            rows += toolchain.facts.map { ["toolchain", "", "", $0.fact, $0.value, "", "", ""] }
        }
        for key in figures.keys.sorted() {
            guard let figure = figures[key] else { continue }
            rows.append([
                key.isExact ? "exact" : "measured", key.subject, key.operation, key.metric,
                Self.text(of: figure.value, isExact: key.isExact), figure.lowest.map(MetricText.number) ?? "",
                figure.highest.map(MetricText.number) ?? "", figure.repetitions.map(String.init) ?? "",
            ])
        }
        return rows.map { $0.map(Self.cell).joined(separator: ",") + "\n" }.joined()
    }

    private static func cell(_ text: String) -> String {
        SeparatedValues.quoted(Double(text) == nil ? Printable.cell(text) : text)
    }

    /// Formats exact numbers losslessly, and measured ones with six digits.
    private static func text(of value: Metric.Value, isExact: Bool) -> String {
        guard isExact, case .number(let number) = value, number != number.rounded() else {
            return MetricText.text(of: value)
        }
        return "\(number)"
    }

    /// Reads a file's text; `path` is used in error messages.
    ///
    /// - Throws: ``BaselineError``.
    public init(parsing text: String, path: String) throws(BaselineError) {
        self.init()
        var facts: [String: String] = [:]
        var built: [String: String] = [:]
        let table = try BaselineTable(text, path: path)
        var hasSchema = false
        for (line, cells) in table.rows {
            func damaged(_ reason: String) -> BaselineError {
                .damaged(path: path, line: line, reason: Printable.line(reason))
            }
            switch cells[0] {
            case "schema":
                guard cells[4] == Self.currentSchema else { throw .otherSchema(path: path, found: cells[4]) }
                hasSchema = true
            case "host": facts[cells[3]] = cells[4]
            case "toolchain": built[cells[3]] = cells[4]
            case "exact", "measured":
                let (key, figure) = try Self.entry(cells, in: table, damaged)
                guard figures.updateValue(figure, forKey: key) == nil else {
                    throw damaged("\(key.metric) of \(key.subject) appears twice")
                }
            default: throw damaged("no section '\(cells[0])'")
            }
        }
        guard hasSchema else { throw .damaged(path: path, line: 2, reason: "it names no schema") }
        if !facts.isEmpty {
            guard let host = Self.host(facts, in: table) else {
                throw .damaged(path: path, line: 3, reason: "the facts of the machine are incomplete")
            }
            self.host = host
        }
        if !built.isEmpty {
            guard let toolchain = Toolchain(facts: built) else {
                throw .damaged(path: path, line: 3, reason: "the facts of the toolchain are incomplete")
            }
            self.toolchain = toolchain
        }
    }

    private static func entry(
        _ cells: [String], in table: BaselineTable, _ damaged: (String) -> BaselineError
    ) throws(BaselineError) -> (Key, Figure) {
        guard let metric = Metric.named(cells[3]), metric.name == cells[3].lowercased() else {
            throw damaged(
                "no metric '\(cells[3])'\(NearestName.question(for: cells[3], among: Metric.all.map(\.name)))")
        }
        let key = Key(isExact: cells[0] == "exact", subject: cells[1], operation: cells[2], metric: metric.name)
        func number(_ text: String, _ column: String) throws(BaselineError) -> Double {
            guard let number = table.number(text) else {
                let isAmbiguous = DecimalMark.point.number(text) != nil && DecimalMark.comma.number(text) != nil
                throw damaged(
                    "\(column) '\(text)' " + (isAmbiguous ? "may have a decimal comma or thousands" : "is not a number")
                )
            }
            return number
        }
        if metric.unit == .text { return (key, Figure(value: .text(cells[4]))) }
        let value = Metric.Value.number(try number(cells[4], "the value"))
        if key.isExact { return (key, Figure(value: value)) }
        guard let repetitions = table.number(cells[7]).flatMap({ Int(exactly: $0) }), repetitions > 0 else {
            throw damaged("repetitions '\(cells[7])' is not a positive integer")
        }
        let (low, high) = (try number(cells[5], "the lowest"), try number(cells[6], "the highest"))
        guard case .number(let middle) = value, low <= middle, middle <= high else {
            throw damaged("the value \(cells[4]) doesn't lie between its lowest and highest")
        }
        return (key, Figure(value: value, lowest: low, highest: high, repetitions: repetitions))
    }

    /// Reads the baseline of a folder.
    ///
    /// - Throws: ``BaselineError``, or `RecordError` if the file can't be read.
    public static func load(folder: String) throws -> Baseline {
        let path = path(in: folder)
        guard AtomicFile.exists(path) else { throw BaselineError.missing(path: path) }
        return try Baseline(parsing: try TextFile.text(of: path, limit: .baseline), path: path)
    }

    /// The file of a folder, in whichever letter case it was saved.
    private static func path(in folder: String) -> String {
        "\(folder)/\(AtomicFile.names(in: folder).last { $0.lowercased() == fileName } ?? fileName)"
    }

    /// Writes the baseline into a folder, creating the folder if necessary.
    public func write(folder: String) throws(RecordError) {
        try AtomicFile.makeFolder(folder)
        try AtomicFile.write(text, to: Self.path(in: folder))
    }

    // MARK: The machine

    /// The machine's facts in the order in which they are written.
    public static func facts(of host: HostFacts) -> [(fact: String, value: String)] {
        [
            ("processor", host.processorModel), ("processors", "\(host.processorCount)"),
            ("memory_bytes", "\(host.memoryBytes)"), ("kernel", host.kernel),
            ("operating_system", host.operatingSystem),
        ] + (host.frequencyGovernor.map { [("governor", $0)] } ?? []) + [
            ("file_system", host.fileSystem), ("swift", host.swiftVersion),
            ("build", host.isOptimizedBuild ? "release" : "debug"),
        ]
    }

    private static func host(_ facts: [String: String], in table: BaselineTable) -> HostFacts? {
        guard let processor = facts["processor"],
            let count = facts["processors"].flatMap(table.number).flatMap({ Int(exactly: $0) }),
            let memory = facts["memory_bytes"].flatMap(table.number).flatMap({ UInt64(exactly: $0.rounded()) }),
            let kernel = facts["kernel"],
            let system = facts["operating_system"], let files = facts["file_system"], let swift = facts["swift"],
            let build = facts["build"]
        else { return nil }
        var toolchain = Toolchain.current
        (toolchain.swiftVersion, toolchain.isOptimizedBuild) = (swift, build == "release")
        return HostFacts(
            processorModel: processor, processorCount: count, memoryBytes: memory, kernel: kernel,
            operatingSystem: system, frequencyGovernor: facts["governor"], fileSystem: files, toolchain: toolchain)
    }
}
