import InputFiles
import ProtocolKit
import RESPServers
import Records
import Workload

// Which systems a matrix stands for, given the servers under `connect`.
extension MatrixExpansion {
    /// The name that stands for any server of the Redis protocol.
    private static let anyServer = "resp"
    private static let ownSystem = ". For a system of your own, name its system file; 'coordbench init http' writes one"

    func systemNames() throws(ScenarioError) -> [Placed<Variant>] {
        guard let address = matrix.connect.first else {
            guard matrix.systems.isEmpty else { return matrix.systems }
            throw ScenarioError(
                "no systems are named; for example systems: [\(TrialSetting.systems.example)]", at: matrix.place)
        }
        let schemes = matrix.connect.map { (try? ServerURL(parsing: $0.value))?.scheme }.uniqued()
        guard schemes.count == 1 else {
            throw ScenarioError(
                "the addresses are the servers of one system, so they need one scheme", at: address.place)
        }
        if let scheme = schemes[0] { return try systems(withScheme: scheme, at: address.place) }
        let named =
            matrix.systems.isEmpty ? [Placed(Variant(system: Self.anyServer), at: address.place)] : matrix.systems
        guard let identity = matrix.connect.lazy.compactMap({ [servers] in servers[$0.value] }).first else {
            return named.map(withDriverOfRedisIfNeeded)
        }
        if let size = identity.pool?.size,
            matrix.systems.isEmpty || matrix.connect.count != size
                || matrix.connect.enumerated().contains(where: { servers[$1.value]?.pool?.number != $0 })
        {
            throw ScenarioError(
                "\(address.value) is one of \(size) servers, and the balancer runs in the client; name a balancer, "
                    + "such as \(identity.system), and give each server's address once, in the order of their numbers",
                at: address.place)
        }
        var systems: [Placed<Variant>] = []
        for var name in named {
            if name.value.system != Self.anyServer {
                for address in matrix.connect { try check(name, servers[address.value], at: address.value) }
            } else if (try? catalogue.entry(named: identity.system)) != nil {
                name.value = Variant(system: identity.system)
            }
            if ServerIdentity.managed.contains(name.value.system), name.value.options.values.isEmpty {
                // Redis has no command for a compare-and-set. Its driver sends a script.
                let mixes =
                    matrix.mix.compactMap { try? OperationMix(parsing: $0.value) } + matrix.population.map(\.value.mix)
                let addresses = matrix.connect.map(\.value)
                name.value.options = servers.options(
                    for: addresses, keyPrefix: matrix.keyPrefix.first?.value,
                    needsDriver: comparesReplicas || mixes.contains { $0.kinds.contains("cas") })
            }
            systems.append(name)
        }
        return systems
    }

    /// Only the driver of Redis compares the replicas after a drill.
    private var comparesReplicas: Bool { !matrix.faults.isEmpty && servers.areReplicated(matrix.connect.map(\.value)) }

    /// For servers that tell their roles, and hide all else from this login.
    private func withDriverOfRedisIfNeeded(_ name: Placed<Variant>) -> Placed<Variant> {
        let options = servers.options(
            for: matrix.connect.map(\.value), keyPrefix: matrix.keyPrefix.first?.value, needsDriver: comparesReplicas)
        let system = name.value.system == Self.anyServer ? "redis" : name.value.system
        guard !options.values.isEmpty, name.value.options.values.isEmpty, ServerIdentity.managed.contains(system) else {
            return name
        }
        var named = Placed(Variant(system: system), at: name.place)
        named.value.options = options
        return named
    }

    /// The named systems, which must take the scheme, or else the first system that does.
    private func systems(withScheme scheme: String, at place: ScenarioPlace) throws(ScenarioError) -> [Placed<Variant>]
    {
        let described = matrix.systems.compactMap { try? catalogue.entry(named: $0.value.system) }.filter {
            $0.file != nil
        }
        let lists = (catalogue.entries + described).compactMap { entry in
            entry.client?.outside.map { (name: entry.descriptor.name, schemes: $0.schemes) }
        }
        let takers = lists.filter { $0.schemes.contains(scheme) }
        guard let first = takers.first else {
            let known = (["redis", "unix"] + lists.flatMap(\.schemes)).uniqued().map { "\($0)://" }
            throw ScenarioError(
                "no system has addresses of this scheme; write host:port, \(known.joined(separator: ", "))\(Self.ownSystem)",
                at: place)
        }
        let names = takers.map(\.name).joined(separator: ", ")
        for name in matrix.systems {
            guard let entry = try? catalogue.entry(named: name.value.system) else { continue }
            guard takers.contains(where: { $0.name == entry.descriptor.name }) else {
                throw ScenarioError(
                    "\(name.value) can't be reached at \(scheme)://; these can: \(names)", at: name.place)
            }
        }
        guard matrix.systems.isEmpty else { return matrix.systems }
        guard takers.allSatisfy({ $0.schemes == first.schemes }) else {
            throw ScenarioError(
                "\(scheme):// doesn't say which system this is; name one of \(names)\(Self.ownSystem)", at: place)
        }
        return [Placed(Variant(system: first.name), at: place)]
    }

    /// Checks that the named system matches the server, or that its clients need only Redis commands.
    private func check(
        _ name: Placed<Variant>, _ identity: ServerIdentity?, at address: String
    ) throws(ScenarioError) {
        guard let identity, name.value.system != identity.system else { return }
        if identity.pool != nil, service(of: name.value.system) == service(of: identity.system) { return }
        if runsOnRedis(name.value.system),
            ServerIdentity.names.contains(identity.system) || runsOnRedis(identity.system)
        {
            return
        }
        throw ScenarioError(
            "\(address) is \(identity.title), not \(name.value.system); leave \(name.value.system) out", at: name.place)
    }

    private func service(of system: String) -> String? { try? catalogue.entry(named: system).service.name }

    private func runsOnRedis(_ system: String) -> Bool {
        (try? catalogue.entry(named: system))?.client?.runsOnRedis == true
    }
}
