import LoadGeneration
import LoopbackRuntime
import ProtocolKit
import Records
import Verification
import Workload

/// What a trial on sockets needs of a system: its service, its driver and its deployment.
@_documentation(visibility: internal)
public struct LoadEntry: Sendable {
    var service: ServiceFacts
    /// All kinds of operation of the service, and those of them that only complete another.
    let allKinds: (all: [String], followUps: [String])
    var loadDefaults: LoadDefaults
    /// Whether its servers speak the Redis protocol, and can be asked what they are.
    var speaksRedis = false
    /// Whether Redis servers can take its nodes' place.
    var runsOnRedis = false
    /// The promise to clients with these options.
    let promise: @Sendable (VariantOptions) throws(OptionError) -> any ServicePromise
    /// The roles by which faults can name the nodes of a cluster of this size.
    var roles: @Sendable (VariantOptions, Int) throws(OptionError) -> ClusterRoles = { _, _ in
        ClusterRoles(fixed: [], hasLeader: false)
    }
    /// What an outside system declares; nil for our own nodes.
    var outside: OutsideTraits?
    /// Whether a trial's history can be judged in pieces.
    let canSettle: @Sendable (PlannedTrial) throws -> Bool
    /// Whether several hosts can make the load of a judged trial.
    let canPack: Bool
    /// Whether a trial's keys can be judged apart.
    let isLocalToKeys: @Sendable (PlannedTrial) throws -> Bool
    var deploy: @Sendable (VariantOptions, DeploymentRequest) throws -> any Deployment
    /// Creates one generator with its driver.
    var makeSession: @Sendable (LoadSeat, DriverSettings) throws -> LoadSession

    init<ProvidedService: Service>(
        _: ProvidedService.Type, kinds: [String], defaultMix: String,
        promise: @escaping @Sendable (VariantOptions) throws(OptionError) -> ProvidedService.Promise,
        compiled: CompiledLoad,
        deploy: @escaping @Sendable (VariantOptions, DeploymentRequest) throws -> any Deployment = {
            try RedisServers($1)
        }
    ) {
        service = ServiceFacts(
            name: ProvidedService.name, kinds: kinds, defaultMix: defaultMix,
            ignoredSettings: (ProvidedService.writesValues ? [] : [.valueSize])
                + (ProvidedService.holdsLocks ? [] : [.hold, .lease]), profile: ProvidedService.profile)
        loadDefaults = ProvidedService.loadDefaults
        allKinds = (ProvidedService.kinds, ProvidedService.followUpKinds)
        self.promise = { options throws(OptionError) in try promise(options) }
        self.deploy = deploy
        canSettle = { plan in
            let promise = try promise(try Variant(parsing: plan.variant).options)
            return ProvidedService.Judge.canSettle(options: plan.workload, promise: promise)
        }
        canPack = ProvidedService.Judge.canPack
        isLocalToKeys = { plan in
            let promise = try promise(try Variant(parsing: plan.variant).options)
            return ProvidedService.Judge.isLocalToKeys(options: plan.workload, promise: promise)
        }
        makeSession = compiled.makeSession
    }

    /// The same for a system on which some settings of its service have no effect.
    package func ignoring(_ settings: [TrialSetting]) -> LoadEntry {
        var entry = self
        entry.service.ignoredSettings += settings
        return entry
    }
}
