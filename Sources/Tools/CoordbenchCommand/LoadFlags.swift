import ArgumentParser
import Harness
import InputFiles
import Records

/// The settings of a scenario as flags: the same names, units and bounds, since the same code reads both.
struct LoadFlags: ParsableArguments, CustomReflectable {
    /// The values given for each setting. Addresses have their passwords until ``takePasswords(for:)``.
    private(set) var fields: [(field: TrialSetting, values: [String])] = []
    /// The passwords of the servers under `--connect`.
    private(set) var passwords = ServerPasswords()
    /// Each value of `--connect` in a form without passwords.
    private var shownAddresses: [String: String] = [:]

    private enum CodingKeys: String, CodingKey { case common, load, surroundings, trials }

    init() {}

    init(from decoder: any Decoder) throws {
        let container = try decoder.container(keyedBy: CodingKeys.self)
        func given<Heading>(_: Heading.Type, _ key: CodingKeys) throws -> [(field: TrialSetting, values: [String])]
        where Heading: FlagHeading {
            try container.decode(OptionGroup<Group<Heading>>.self, forKey: key).wrappedValue.fields
        }
        let all =
            try given(Common.self, .common) + given(Load.self, .load) + given(Surroundings.self, .surroundings)
            + given(Trials.self, .trials)
        fields = TrialSetting.all.compactMap { setting in all.first { $0.field == setting } }
        passwords = .ofEnvironment
    }

    /// Moves the passwords out of the addresses. If an address can't be read, all stay as typed, and the plan says why.
    ///
    /// - Parameter arguments: the systems or scenarios that the addresses are for.
    mutating func takePasswords(for arguments: [String]) {
        guard let field = fields.firstIndex(where: { $0.field == .connect && !$0.values.isEmpty }) else { return }
        let typed = fields[field].values
        guard let stored = passwords.take(fromFlags: typed, for: arguments) else { return }
        fields[field].values = stored.flatMap { $0 }
        for (text, addresses) in zip(typed, stored) { shownAddresses[text] = addresses.joined(separator: ",") }
    }

    /// The command line to store in records.
    var commandLine: [String] { Terminal.commandLine(addresses: shownAddresses) }

    /// Whether nothing was given.
    var isEmpty: Bool { fields.allSatisfy(\.values.isEmpty) }

    func values(of setting: TrialSetting) -> [String] { fields.first { $0.field == setting }?.values ?? [] }

    var customMirror: Mirror {
        func child<Heading: FlagHeading>(_: Heading.Type, _ key: CodingKeys) -> Mirror.Child {
            (key.rawValue, OptionGroup<Group<Heading>>(title: Heading.title))
        }
        return Mirror(
            self,
            children: [
                child(Common.self, .common), child(Load.self, .load), child(Surroundings.self, .surroundings),
                child(Trials.self, .trials),
            ])
    }
}

extension ServerPasswords {
    /// Keeps the passwords in the values of `--connect`, and returns each value's addresses without them.
    ///
    /// - Returns: nil if an address can't be read.
    mutating func take(fromFlags typed: [String], for arguments: [String]) -> [[String]]? {
        let reader = AddressReader(arguments: arguments, in: .offered)
        let lists = try? reader.servers(in: typed.map { Placed($0, at: .commandLine("--connect")) })
        return try? lists?.map { try $0.map { try take(from: $0) } }
    }
}

/// The flag that lets a load harm a running server.
struct EvictionFlag: ParsableArguments {
    @Flag(
        name: [.long, .customLong("allow-harm")],
        help:
            "Load a running server even if that may evict keys of its users, use up their connections, or move a bank's money."
    )
    var allowEviction = false
}
