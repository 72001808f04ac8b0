import LoadGeneration
import ProtocolKit
import RESPServers

/// The identities of the servers under `--connect`. They are asked for before a run is planned, since rows are named
/// after them.
package struct KnownServers: Sendable {
    private var identities: [String: ServerIdentity] = [:]
    private var states: [String: ServerState] = [:]

    /// No known servers, for plans that aren't run.
    package static let none = KnownServers()

    package var isEmpty: Bool { identities.isEmpty && states.isEmpty }

    private init() {}

    /// Creates a set of known identities, keyed by address.
    init(_ identities: [String: ServerIdentity]) { self.identities = identities }

    /// Asks all servers of the Redis protocol that scenarios name.
    ///
    /// - Throws: ``TrialError`` if one refuses the login, or doesn't answer and can't be spared.
    package init(of scenarios: [Scenario], passwords: ServerPasswords, catalogue: SystemCatalogue) throws {
        let matrices = scenarios.flatMap(\.matrices).filter { matrix in
            !matrix.systems.contains { (try? catalogue.entry(named: $0.value.system))?.client?.speaksRedis == false }
        }
        for addresses in try matrices.map({ try $0.addresses(in: catalogue).map(\.value) }) {
            var silence: (any Error)?
            for address in addresses where states[address] == nil && !ServerURL.isNeeded(for: address) {
                do {
                    let probe = try ServerProbe(address, passwords)
                    (identities[address], states[address]) = (probe.identity(), probe.state)
                } catch let error as TrialError {
                    guard case .cannotReach = error else { throw error }
                    silence = silence ?? error
                }
            }
            // The driver of Redis finds out whether the others serve without it.
            let isFollowed = addresses.contains { ServerIdentity.managed.contains(identities[$0]?.system ?? "") }
            if let silence, !isFollowed { throw silence }
        }
    }

    /// Checks that the servers can take the load of all trials without harm, and returns what couldn't be checked.
    package func check(_ trials: [PlannedTrial], allowsEviction: Bool) throws(TrialError) -> [String] {
        for trial in trials {
            for address in trial.connect { try states[address]?.check(trial, allowsEviction: allowsEviction) }
        }
        return allowsEviction ? [] : states.values.compactMap(\.doubt).sorted()
    }

    /// The options with which the driver of Redis finds the primaries behind addresses; none if the first is the one.
    ///
    /// - Parameter needsDriver: whether the trial needs something that only the driver can do.
    func options(for addresses: [String], keyPrefix: String?, needsDriver: Bool) -> VariantOptions {
        let known = addresses.compactMap { states[$0] }
        let (state, lacksSome) = (known.first, (1..<max(1, addresses.count)).contains(known.count))
        let isReplica = lacksSome || (addresses.count > 1 && state?.facts["role"] == "slave")
        guard let mode = state?.mode(keyPrefix: keyPrefix) ?? (isReplica || needsDriver ? "single" : nil) else {
            return VariantOptions()
        }
        return VariantOptions([("mode", mode)])
    }

    /// Whether the addresses are those of one primary and some replicas.
    func areReplicated(_ addresses: [String]) -> Bool {
        let known = addresses.compactMap { states[$0] }
        return known.contains(where: \.isReplica) && known.count(where: \.isPrimary) == 1
    }

    /// The identity of the server at an address; nil if unknown.
    package subscript(address: String) -> ServerIdentity? { identities[address] }
}
