import LoadGeneration
import LoopbackRuntime
import ProtocolKit
import Records

/// The service of a system that is reached over sockets, and its compiled load.
@_documentation(visibility: internal)
public struct LoadEntry: Sendable {
    package var service: ServiceFacts
    /// All kinds of operation of the service, and those of them that only complete another.
    package let allKinds: (all: [String], followUps: [String])
    package private(set) var loadDefaults: LoadDefaults
    /// Whether several hosts can make the load of a judged trial.
    package let canPack: Bool
    package var compiled: CompiledLoad
    /// The system whose clients make the load. It is one of ours, or an outside system.
    package private(set) var own: (any ClusterSystem.Type)?
    package private(set) var outside: OutsideKind?
    /// The accounts that a verdict needs under faults; nil if the usual ones do.
    package var accountsUnderFaults: Int?
    /// For Redis itself, the load of a single running server without TLS, as of any server of the protocol.
    package var plainRedis: CompiledLoad?

    /// Whether its servers speak the Redis protocol, and can be asked what they are.
    package var speaksRedis: Bool { own != nil || plainRedis != nil }
    /// Whether Redis servers can take its nodes' place.
    package var runsOnRedis: Bool { own?.runsOnRedis ?? (plainRedis != nil) }

    package init<System: ClusterSystem>(own system: System.Type, _ compiled: CompiledLoad) {
        self.init(System.ProvidedService.self, kinds: system.operationKinds, defaultMix: system.defaultMix, compiled)
        (own, loadDefaults) = (system, system.loadDefaults)
    }

    /// It is inlinable, so that the caller's module compiles the load for the system's types.
    @inlinable
    package init<System: OutsideSystem>(_ system: System.Type) {
        let compiled = CompiledLoad(System.ProvidedService.self) { options, settings in
            let system = try System(options: options)
            return (try system.makeDriver(settings), system.promise)
        }
        self.init(outside: system, compiled)
    }

    @usableFromInline
    init<System: OutsideSystem>(outside system: System.Type, _ compiled: CompiledLoad) {
        self.init(System.ProvidedService.self, kinds: system.operationKinds, defaultMix: system.defaultMix, compiled)
        outside = OutsideKind(system)
    }

    /// The entry of a product, or of a system that a file describes.
    ///
    /// - Parameter keyCount: its default number of keys; nil for the service's.
    package init<ProvidedService: Service>(
        _ service: ProvidedService.Type, _ kind: OutsideKind, kinds: [String], defaultMix: String, keyCount: Int?,
        _ compiled: CompiledLoad
    ) {
        self.init(service, kinds: kinds, defaultMix: defaultMix, compiled)
        (outside, loadDefaults.keyCount) = (kind, keyCount ?? loadDefaults.keyCount)
    }

    private init<ProvidedService: Service>(
        _: ProvidedService.Type, kinds: [String], defaultMix: String, _ compiled: CompiledLoad
    ) {
        service = ServiceFacts(
            name: ProvidedService.name, kinds: kinds, defaultMix: defaultMix,
            ignoredSettings: (ProvidedService.writesValues ? [] : [.valueSize])
                + (ProvidedService.holdsLocks ? [] : [.hold, .lease]), profile: ProvidedService.profile,
            hasHolders: ProvidedService.holdsLocks && !ProvidedService.followUpKinds.isEmpty)
        service.hasSummedWrites = ProvidedService.Operation.self is any SummedOperation.Type
        (loadDefaults, canPack) = (ProvidedService.loadDefaults, ProvidedService.Judge.canPack)
        (allKinds, self.compiled) = ((ProvidedService.kinds, ProvidedService.followUpKinds), compiled)
    }

    /// The same for a system on which some settings of its service have no effect.
    package func ignoring(_ settings: [TrialSetting]) -> LoadEntry {
        var entry = self
        entry.service.ignoredSettings += settings
        return entry
    }
}
