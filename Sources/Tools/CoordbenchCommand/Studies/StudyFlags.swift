import ArgumentParser
import Harness
import InputFiles
import ProtocolKit
import Records

/// The arguments that `limit`, `tune` and `checkpoints` share.
struct StudyFlags: ParsableArguments {
    @Argument(help: "The system, with options in brackets.")
    var system: String

    @Option(help: "The output format: text or json.")
    var format = ListFormat.text

    @Option(
        name: [.short, .long],
        help: ArgumentHelp(
            "The folder for the trials and the report; by default a new one in results/runs.", valueName: "folder"),
        completion: .directory)
    var output: String?

    @Flag(help: "Allow a debug build on sockets.")
    var allowDebug = false

    @Flag(help: "Don't exit with 5 if a noisy machine puts the answer in doubt. The report still says so.")
    var allowInvalid = false
}

/// The system of a study, and the settings from which its trials are planned.
struct StudySubject {
    typealias Settings = [(setting: TrialSetting, value: String)]

    let system: ResolvedSystem
    private var flags: [(field: TrialSetting, values: [String])]
    /// The settings of the trials, unless a flag gives them.
    var defaults: Settings = []

    init(_ study: StudyFlags, _ load: LoadFlags) throws {
        let variant = try SystemCatalogue.offered.variant(study.system)
        system = try ResolvedSystem(SystemCatalogue.offered.entry(named: variant.system), variant)
        flags = load.fields
        try refuse(
            [.findMax, .findMaxTolerance, .repetitions, .judge], "this command makes its own series of judged trials")
    }

    var variant: Variant { system.variant }
    var entry: CatalogueEntry { system.entry }

    func isGiven(_ settings: TrialSetting...) -> Bool {
        flags.contains { settings.contains($0.field) && !$0.values.isEmpty }
    }

    /// Forgets the flags of some settings.
    mutating func leaveOut(_ settings: [TrialSetting]) { flags.removeAll { settings.contains($0.field) } }

    /// Plans a trial that has only the flags of some settings, and no defaults.
    func trial(withOnly settings: [TrialSetting]) throws -> PlannedTrial {
        let own = flags.filter { settings.contains($0.field) }
        return try RunRequest(arguments: ["\(variant)"], flags: own).plan(catalogue: .offered).trials[0]
    }

    /// Throws if a flag gives one of the settings.
    func refuse(_ settings: [TrialSetting], _ reason: String) throws(ScenarioError) {
        guard let given = settings.first(where: { isGiven($0) }) else { return }
        throw ScenarioError(
            "\(reason); leave it out", at: .commandLine(given == .judge ? "--no-judge" : "--\(given.flag)"))
    }

    /// Throws if the system's brackets give an option.
    func refuse(option name: String) throws(ScenarioError) {
        guard variant.options[name] != nil else { return }
        throw ScenarioError(
            "\(name) is what this command varies; leave it out of the brackets", at: .commandLine("systems"))
    }

    /// The range and the default of an option that takes whole numbers; nil if the system has none of that name.
    func numbers(ofOption name: String) -> (range: ClosedRange<Int>, usual: Int)? {
        guard let option = entry.descriptor.options.first(where: { $0.name == name }),
            case .integer(let range) = option.kind
        else { return nil }
        return (range, Int(option.defaultValue) ?? range.lowerBound)
    }

    /// Plans a trial for each combination of the flags' values.
    ///
    /// - Parameters:
    ///   - settings: settings in place of the flags'. Faults are added to the flags' own.
    ///   - usual: further defaults.
    func trials(option: (name: String, value: Int)? = nil, _ settings: Settings = [], usual: Settings = []) throws
        -> [PlannedTrial]
    {
        var (variant, flags) = (variant, flags)
        if let option { variant.options.values.append((option.name, "\(option.value)")) }
        for (setting, value) in settings {
            let earlier = setting == .faults ? flags.filter { $0.field == setting }.flatMap(\.values) : []
            flags = flags.filter { $0.field != setting } + [(setting, earlier + [value])]
        }
        var request = try RunRequest(arguments: ["\(variant)"], flags: flags)
        try request.scenarios[0].setUnlessGiven(usual + defaults)
        return try request.plan(catalogue: .offered).trials
    }

    /// Plans one trial.
    func trial(option: (name: String, value: Int)? = nil, _ settings: Settings = [], usual: Settings = []) throws
        -> PlannedTrial
    {
        let all = try trials(option: option, settings, usual: usual)
        guard all.count == 1 else {
            throw ScenarioError(
                "a list gives \(all.count) trials; give each flag one value", at: .commandLine("command line"))
        }
        return all[0]
    }
}
