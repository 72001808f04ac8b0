import InputFiles
import Records
import UserText

/// The values of a setting as a person has typed them, where a comma may separate values or belong to one.
struct TypedValues {
    private(set) var texts: [Placed<String>] = []
    /// A warning, if a comma could have been meant otherwise.
    private(set) var doubt: String?

    /// The values of a flag, which may have been given several times.
    init(_ setting: TrialSetting, flags: [String], at place: ScenarioPlace) throws(ScenarioError) {
        for flag in flags {
            if setting.isNumeric {
                try add(CommaList(setting.number == .one ? TypedNumber.ungrouped(flag) : flag), at: [place])
            } else if setting == .faults, flag.contains(";") {
                texts += TimedFault.texts(in: flag).map { Placed($0, at: place) }
            } else if setting.keepsCommas {
                texts.append(Placed(flag, at: place))
            } else {
                texts += flag.split(separator: ",", omittingEmptySubsequences: false).map {
                    Placed($0.trimmed, at: place)
                }
            }
        }
        if setting == .mix { joinMix() }
        expandSweeps(of: setting)
    }

    /// The items of a list in a file.
    ///
    /// - Parameter runs: the items, together where only a comma stands between them, as in `[4,096]`.
    init(_ setting: TrialSetting, runs: [[Placed<String>]]) throws(ScenarioError) {
        for run in runs {
            guard setting.isNumeric else {
                texts += run
                continue
            }
            let list = CommaList(run.map(\.value).joined(separator: ","))
            // A single item such as "2,500" is no list. Reading it as one value fails with an example.
            if run.count == 1, list.values.count > 1, list.doubt != nil, list.conflict == nil {
                texts += run
            } else {
                try add(list, at: run.map(\.place))
            }
        }
        if setting == .mix { joinMix() }
        expandSweeps(of: setting)
    }

    private mutating func add(_ list: CommaList, at places: [ScenarioPlace]) throws(ScenarioError) {
        if let conflict = list.conflict ?? list.values.lazy.compactMap(TwoReadings.init(pointIn:)).first {
            throw ScenarioError("\(conflict)", at: places[0])
        }
        texts += list.values.enumerated().map { Placed($1, at: places[places.count == list.values.count ? $0 : 0]) }
        // In `1,4,16,64,256` the earlier commas show what the last one means.
        let numbers = list.values.compactMap { Int($0) }
        let isPlainSweep =
            numbers.count == list.values.count && numbers.count > 3 && numbers == numbers.sorted() && numbers[1] < 100
            && numbers[numbers.count - 1] < 1_000
        if !isPlainSweep, let found = list.doubt { doubt = "\(places[0]): \(found)" }
    }

    /// Replaces ranges, and systems with several values for an option, by their single values.
    private mutating func expandSweeps(of setting: TrialSetting) {
        guard setting == .systems || (setting.isNumeric && setting.number == .each) else { return }
        // A range of sizes is a distribution, and one of times looks like one. Nodes and seeds aren't usually doubled.
        let doubles = [.clients, .inFlight, .threads, .rate, .keyCount].contains(setting)
        texts = texts.flatMap { text in
            let values =
                setting == .systems
                ? SweepText.variants(in: text.value) : SweepText.values(ofRange: text.value, needsFactor: !doubles)
            return values?.map { Placed($0, at: text.place) } ?? [text]
        }
    }

    /// Refuses a list such as `[steps=8,reads=90%]`, whose items may be the parts of one value.
    ///
    /// - Parameter unquoted: the items that stand without quotes.
    func checkParts(of setting: TrialSetting, unquoted: [Placed<String>]) throws(ScenarioError) {
        func part(_ item: Placed<String>) -> (name: String, line: Int)? {
            let sides = item.value.split(separator: "=")
            guard sides.count == 2, !item.value.contains(","), case .file(_, let line, _) = item.place else {
                return nil
            }
            return (sides[0].trimmed, line)
        }
        guard setting.hasParts, texts.count > 1, !texts.allSatisfy({ $0.value.hasSuffix("=100") }) else { return }
        for (one, next) in zip(unquoted, unquoted.dropFirst()) {
            guard let first = part(one), let second = part(next), first.line == second.line, first.name != second.name
            else { continue }
            let (typed, quoted) = ("\(one.value),\(next.value)", "\"\(one.value)\", \"\(next.value)\"")
            throw ScenarioError(
                "\(TwoReadings(typed, ("one trial", "\"\(typed)\""), ("two", quoted)))", at: one.place)
        }
    }

    /// Joins `get=95` and `put=5`, which a list has taken apart. Alone, each would mean that one operation only.
    private mutating func joinMix() {
        let shares = texts.filter { $0.value.count { $0 == "=" } == 1 && !$0.value.contains(",") }
        guard shares.count > 1 else { return }
        let sum = shares.reduce(0) { $0 + (TypedNumber.split($1.value.drop { $0 != "=" }.dropFirst())?.number ?? 0) }
        let joined = shares.map(\.value).joined(separator: ",")
        if shares.count == texts.count, abs(sum - 100) < 1e-6 || abs(sum - 1) < 1e-6 {
            texts = [Placed(joined, at: shares[0].place)]
            doubt = "\(shares[0].place): the list is read as one mix, \(joined)"
        } else {
            doubt =
                "\(shares[0].place): '\(shares[0].value)' is a trial of its own with this operation alone; for a mix, "
                + "write its parts as one value in quotes, such as \"get=95,put=5\""
        }
    }
}

extension TrialSetting {
    /// Whether the values are numbers, in which a comma or a point may separate thousands or begin a fraction.
    var isNumeric: Bool { !keepsCommas && example.first?.isNumber == true }

    /// Whether a value consists of parts `name=value` with commas between them.
    var hasParts: Bool { self == .mix || self == .transaction }
}
