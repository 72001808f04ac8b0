import Records
import UserText

/// The values of a setting as a person has typed them, where a comma may separate values or belong to one.
struct TypedValues {
    private(set) var texts: [Placed<String>] = []
    /// A warning, if a comma could have been meant otherwise.
    private(set) var doubt: String?

    /// The settings whose values are numbers, which may have thousands separators.
    private static let numeric: Set<TrialSetting> = [
        .nodes, .clients, .inFlight, .threads, .think, .rate, .keyCount, .valueSize, .hold, .lease, .timeout, .warmUp,
        .duration, .requests, .seed, .repetitions, .rtt, .jitter,
    ]

    /// The values of a flag, which may have been given several times.
    init(_ setting: TrialSetting, flags: [String], at place: ScenarioPlace) {
        for flag in flags {
            if Self.numeric.contains(setting) {
                add(CommaList(setting.facts.number == .one ? TypedNumber.ungrouped(flag) : flag), at: [place])
            } else if setting == .faults, flag.contains(";") {
                texts += flag.split(separator: ";").map { Placed($0.trimmed, at: place) }
            } else if setting.facts.keepsCommas {
                texts.append(Placed(flag, at: place))
            } else {
                texts += flag.split(separator: ",", omittingEmptySubsequences: false).map {
                    Placed($0.trimmed, at: place)
                }
            }
        }
        if setting == .mix { joinMix() }
    }

    /// The items of a list in a file.
    ///
    /// - Parameter runs: the items, together where only a comma stands between them, as in `[4,096]`.
    init(_ setting: TrialSetting, runs: [[Placed<String>]]) {
        for run in runs {
            guard Self.numeric.contains(setting) else {
                texts += run
                continue
            }
            let list = CommaList(run.map(\.value).joined(separator: ","))
            // A single item such as "2,500" is no list. Reading it as one value fails with an example.
            if run.count == 1, list.values.count > 1, list.doubt != nil {
                texts += run
            } else {
                add(list, at: run.map(\.place))
            }
        }
        if setting == .mix { joinMix() }
    }

    private mutating func add(_ list: CommaList, at places: [ScenarioPlace]) {
        texts += list.values.enumerated().map { Placed($1, at: places[places.count == list.values.count ? $0 : 0]) }
        if let found = list.doubt { doubt = "\(places[0]): \(found)" }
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
