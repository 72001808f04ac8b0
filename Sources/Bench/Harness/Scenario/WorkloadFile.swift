import InputFiles
import Records
import UserText

/// A workload file of YCSB, as settings. Properties that it leaves out have the defaults of YCSB's `CoreWorkload`.
package struct WorkloadFile {
    private(set) var settings: [(setting: TrialSetting, value: Placed<String>)] = []
    /// Notes on the file's settings that are changed or ignored.
    private(set) var notes: [String] = []

    private let path: String
    private var properties: [String: Placed<String>] = [:]
    private var start: ScenarioPlace { .file(path: path, line: 1, column: 1) }

    /// Whether an argument names such a file. YCSB's own are called `workloada`, `workloadb` and so on.
    static func isNamed(_ argument: String) -> Bool {
        let name = argument.split(separator: "/").last?.lowercased() ?? ""
        if name.hasSuffix(".properties") || name.hasSuffix(".spec") { return true }
        guard AtomicFile.size(of: argument) != nil,
            argument.contains("/") || name.contains(".") || name.hasPrefix("workload"),
            let bytes = try? TextFile.bytes(of: argument, limit: .settings)
        else { return false }
        return String(decoding: bytes, as: UTF8.self).split(separator: "\n").contains {
            $0.trimmed.hasPrefix("recordcount") || $0.trimmed.hasPrefix("readproportion")
        }
    }

    init(path: String) throws(ScenarioError) {
        // Such files are often in Latin-1, which only their comments show.
        try self.init(String(decoding: try InputFile.bytes(of: path), as: UTF8.self), path: path)
    }

    package init(_ text: String, path: String) throws(ScenarioError) {
        self.path = path
        for entry in JavaProperties.entries(of: text) {
            let place = ScenarioPlace.file(path: path, line: entry.line, column: 1)
            properties[entry.name.lowercased()] = Placed(entry.value.trimmed, at: place)
        }
        guard properties.keys.contains(where: { $0 == "recordcount" || $0.hasSuffix("proportion") }) else {
            throw ScenarioError("this is no workload of YCSB: it has neither recordcount nor a proportion", at: start)
        }
        try takeMix()
        try takeKeys()
        try takeValueSize()
        try take("threadcount", as: .clients)
        try take("target", as: .rate)
        try take("operationcount", as: .requests)
        try take("maxexecutiontime", as: .duration, unit: "s")
        properties["workload"] = nil
        if !properties.isEmpty {
            notes.append("\(path): not used: \(properties.keys.sorted().joined(separator: ", "))")
        }
    }

    /// Takes a number for which 0 means that there is none. A property without a value stays among those not used.
    private mutating func take(_ name: String, as setting: TrialSetting, unit: String = "") throws(ScenarioError) {
        guard properties[name]?.value != "", let text = try ungrouped(name), text.value != "0" else { return }
        settings.append((setting, text.map { $0 + unit }))
    }

    /// Removes a property that is one whole number, and returns it without thousands separators.
    private mutating func ungrouped(_ name: String) throws(ScenarioError) -> Placed<String>? {
        guard let text = properties.removeValue(forKey: name) else { return nil }
        if let conflict = TwoReadings(pointIn: text.value) { throw ScenarioError("\(conflict)", at: text.place) }
        return text.map { TypedNumber.ungrouped($0) }
    }

    private mutating func number(_ name: String, usually usual: Double) throws(ScenarioError) -> Double {
        guard let text = properties.removeValue(forKey: name) else { return usual }
        guard let number = Double(text.value), (0...1e9).contains(number) else {
            throw ScenarioError("\(name) can't be '\(text.value)': a number such as \(usual) is needed", at: text.place)
        }
        return number
    }

    private mutating func takeMix() throws(ScenarioError) {
        let scan = try number("scanproportion", usually: 0)
        if scan > 0 { notes.append("\(path): a scan covers 1 to 100 neighbouring keys, and returns those that exist") }
        let (read, update) = (
            try number("readproportion", usually: 0.95), try number("updateproportion", usually: 0.05)
        )
        let (insert, change) = (
            try number("insertproportion", usually: 0), try number("readmodifywriteproportion", usually: 0)
        )
        if insert > 0 {
            notes.append("\(path): an insert is a put of one of the recordcount keys; their number doesn't grow")
        }
        if change > 0 { notes.append("\(path): a read-modify-write is one cas, not a read and a write") }
        let shares = [("get", read), ("put", update + insert), ("cas", change), ("scan", scan)].filter { $0.1 > 0 }
        guard !shares.isEmpty else { throw ScenarioError("all proportions are 0", at: start) }
        settings.append((.mix, Placed(shares.map { "\($0)=\($1)" }.joined(separator: ","), at: start)))
    }

    private mutating func takeKeys() throws(ScenarioError) {
        if properties["recordcount"].flatMap({ Quantity.count(TypedNumber.ungrouped($0.value)) }) ?? 0 > 1000 {
            notes.append("\(path): only the first 1000 keys are loaded before the run; other reads may find no value")
        }
        try take("recordcount", as: .keyCount)
        var law = properties.removeValue(forKey: "requestdistribution") ?? Placed("uniform", at: start)
        if law.value.lowercased() == "hotspot" {
            law.value +=
                ":\(try number("hotspotdatafraction", usually: 0.2)),\(try number("hotspotopnfraction", usually: 0.8))"
        }
        settings.append((.keys, law))
    }

    private mutating func takeValueSize() throws(ScenarioError) {
        for name in ["fieldcount", "fieldlength"] {
            let text = try ungrouped(name)
            properties[name] = text
        }
        let bytes = try number("fieldcount", usually: 10) * number("fieldlength", usually: 100)
        if properties["fieldlengthdistribution"]?.value == "constant" { properties["fieldlengthdistribution"] = nil }
        settings.append((.valueSize, Placed("\(Int(bytes))", at: start)))
    }
}

extension SystemCatalogue {
    /// Our systems that can run a workload of YCSB with this mix.
    func stores(forMix mix: String) -> [String] {
        entries.filter { $0.cluster != nil && $0.service.kinds.contains(mix.contains("scan") ? "scan" : "put") }
            .map(\.descriptor.name)
    }

    /// Names the systems that scan, if a mix has scans and a system doesn't.
    func advice(onScansIn mix: String, for entry: CatalogueEntry) -> String? {
        let scanning = stores(forMix: mix)
        guard mix.contains("scan"), !entry.service.kinds.contains("scan"), !scanning.isEmpty else { return nil }
        return "\(entry.descriptor.name) has no scans; use \(scanning.listed())"
    }
}
