import InputFiles
import ProtocolKit
import UserText

/// Reads the texts under `connect` by the rules of the system that they are for.
package struct AddressReader: Sendable {
    /// The named systems; nil for one that isn't an outside system.
    private let named: [OutsideKind?]
    private let all: [OutsideKind]

    /// - Parameter systems: the names of the systems that are to be loaded; none if the addresses must tell.
    package init(for systems: [String], in catalogue: SystemCatalogue) {
        named = systems.compactMap { try? catalogue.entry(named: catalogue.spelling(of: $0)) }.map {
            $0.client?.outside
        }
        all = catalogue.entries.compactMap { $0.client?.outside }
    }

    /// - Parameter arguments: a command's systems with their options, or its scenarios.
    package init(arguments: [String], in catalogue: SystemCatalogue) {
        let systems = arguments.flatMap { argument -> [String] in
            guard RunRequest.isFile(argument) else {
                return (try? Variant(parsing: argument)).map { [$0.system] } ?? []
            }
            return (try? ScenarioFile.read(argument))?.matrices.flatMap(\.systems).map(\.value.system) ?? []
        }
        self.init(for: systems, in: catalogue)
    }

    /// The servers that each text names, with their secrets.
    package func servers(in texts: [Placed<String>]) throws(ScenarioError) -> [[ServerURL]] {
        var lists: [[ServerURL]] = []
        for text in texts {
            let rules = rules(for: text.value.trimmed)
            do {
                let urls = try rules.read(text.value.trimmed)
                // The check comes last, because a refusal of one reading would select another, with other hosts.
                for url in urls { try url.checkShownParts() }
                lists.append(urls)
            } catch {
                throw ScenarioError(
                    "\(error); for example \(rules.example). The address isn't shown, since it may hold a password",
                    at: text.place)
            }
        }
        // Plans store an address without a scheme in the form of the Redis protocol, which has no room for the rest.
        let ruled = zip(texts, lists).map { (scheme: rules(for: $0.value.trimmed).scheme, urls: $1) }
        let urls = ruled.filter { $0.scheme != nil }.flatMap(\.urls)
        guard urls.contains(where: { $0.scheme != nil || $0.user != nil || !$0.path.isEmpty || !$0.options.isEmpty })
        else { return lists }
        let given = urls.compactMap(\.scheme).first
        return ruled.map { scheme, urls in
            urls.map { url in
                var url = url
                if let scheme { url.scheme = url.scheme ?? given ?? scheme }
                return url
            }
        }
    }

    /// The addresses as plans store them. Secrets are refused, because a plan is written to disk.
    package func stored(_ texts: [Placed<String>]) throws(ScenarioError) -> [Placed<String>] {
        var (addresses, seen) = ([Placed<String>](), Set<String>())
        for (text, urls) in zip(texts, try servers(in: texts)) {
            for url in urls {
                guard url.secrets.isEmpty else {
                    throw ScenarioError(
                        "a password doesn't belong here; leave it out, and set "
                            + "\(rules(for: text.value.trimmed).passwordVariable) to it", at: text.place)
                }
                let address: String
                do {
                    address = try url.stored()
                } catch {
                    throw ScenarioError("\(error)", at: text.place)
                }
                guard seen.insert(address).inserted else {
                    throw ScenarioError("connect has '\(address)' twice", at: text.place)
                }
                addresses.append(Placed(address, at: text.place))
            }
        }
        return addresses
    }

    /// The scheme chooses the rules, or else the named systems, or else the form of the text.
    private func rules(for text: String) -> AddressRules {
        let scheme = AddressText.scheme(of: text).name
        let recognised = all.compactMap { $0.addressRules }.first { $0.recognises(text) }
        guard let scheme, ServerURL.isOwn(scheme) else {
            guard scheme == nil || scheme == "unix" else { return .usual }
            guard !named.isEmpty else { return recognised ?? .usual }
            return Self.rules(sharedBy: named).flatMap { $0.scheme == nil ? nil : $0 } ?? .usual
        }
        let takers = [named.compactMap { $0 }, all].map { $0.filter { $0.schemes.contains(scheme) } }
        return Self.rules(sharedBy: takers.first { !$0.isEmpty } ?? []) ?? recognised ?? .unstated
    }

    private static func rules(sharedBy systems: [OutsideKind?]) -> AddressRules? {
        Set(systems.map { $0?.schemes }).count == 1 ? systems[0]?.addressRules : nil
    }
}

extension TrialMatrix {
    /// The addresses under `connect`, one for each server, as plans store them.
    func addresses(in catalogue: SystemCatalogue) throws(ScenarioError) -> [Placed<String>] {
        let connect = self.connect
        guard connect.contains(where: { $0.value != ServerCommand.address || $0.place == .commandLine("--connect") })
        else { return connect }
        return try AddressReader(for: self.systems.map(\.value.system), in: catalogue).stored(connect)
    }
}
