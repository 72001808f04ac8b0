import ArgumentParser
import Records

/// A heading of `--help` with its settings.
protocol FlagHeading {
    static var title: String { get }
    static var settings: [TrialSetting] { get }
    /// The default that the help names; nil for none.
    static func usual(_ setting: TrialSetting) -> String?
}

extension FlagHeading {
    static func usual(_ setting: TrialSetting) -> String? { setting.usual }
}

extension LoadFlags {
    enum Common: FlagHeading {
        static let title = "Common"
        static let settings: [TrialSetting] = [
            .nodes, .durability, .clients, .inFlight, .rate, .mix, .duration, .faults, .connect, .repetitions,
        ]
    }

    enum Load: FlagHeading {
        static let title = "Arrivals and operations"
        static let settings = (TrialSetting.ofArrivals + TrialSetting.ofOperations).filter {
            !Common.settings.contains($0)
        }
    }

    enum Surroundings: FlagHeading {
        static let title = "Network, disk and retries"
        static let settings = TrialSetting.ofEmulation
    }

    /// `systems` is positional.
    enum Trials: FlagHeading {
        static let title = "Trials"
        static let settings = TrialSetting.all.filter {
            !(Common.settings + Load.settings + Surroundings.settings + TrialSetting.ofFiles + [.systems]).contains($0)
        }
    }

    /// The flags under one heading.
    ///
    /// The argument parser discovers flags by reflection. The custom mirror exposes the settings, so each becomes a flag
    /// without being declared here.
    struct Group<Heading: FlagHeading>: ParsableArguments, CustomReflectable {
        private(set) var fields: [(field: TrialSetting, values: [String])] = []

        init() {}

        init(from decoder: any Decoder) throws {
            let container = try decoder.container(keyedBy: Key.self)
            fields = try Heading.settings.map { setting in
                let key = Key(stringValue: setting.flag)
                guard setting == .judge else { return (setting, try container.decode([String].self, forKey: key)) }
                return (setting, try container.decode(Bool.self, forKey: key) ? ["off"] : [])
            }
        }

        var customMirror: Mirror {
            let children = Heading.settings.map { setting -> Mirror.Child in
                guard setting != .judge else {
                    return (
                        setting.flag,
                        Flag<Bool>(wrappedValue: false, name: .customLong("no-judge"), help: ArgumentHelp(setting.help))
                    )
                }
                let help = ArgumentHelp(
                    setting.help + (Heading.usual(setting).map { " (default: \($0))" } ?? ""),
                    valueName: setting.valueName)
                let names = [setting.flag] + (setting == .clients ? ["concurrency"] : [])
                let name = NameSpecification(names.map { NameSpecification.Element.customLong($0) })
                return (setting.flag, Option<[String]>(wrappedValue: [], name: name, help: help))
            }
            return Mirror(self, children: children)
        }
    }

    private struct Key: CodingKey {
        let stringValue: String
        var intValue: Int? { nil }
        init(stringValue: String) { self.stringValue = stringValue }
        init?(intValue: Int) { nil }
    }
}

extension TrialSetting {
    /// The placeholder for the value in help texts.
    fileprivate var valueName: String {
        switch self {
        case .connect: "address"
        case .keyPrefix: "text"
        case .drillEvidence: "kind"
        case .repeatDrill: "check"
        case .findMax: "condition"
        default: flag
        }
    }
}
