import Deployments
import LoadGeneration
import ProtocolKit
import Records

extension OutsideEntry {
    /// The systems of etcd, ZooKeeper, Consul, PostgreSQL and Redis.
    ///
    /// - Parameter singleServerLoad: the load for one running server of the Redis protocol without TLS.
    package static func products(singleServerLoad: LoadEntry) -> [OutsideEntry] {
        var redis = OutsideEntry(RedisSystem.self)
        redis.aliases = ["valkey"]
        redis.load.plainRedis = singleServerLoad.compiled
        return [
            OutsideEntry(EtcdSystem.self),
            OutsideEntry(ZooKeeperSystem.self),
            OutsideEntry(ConsulSystem.self),
            OutsideEntry(PostgreSQLSystem.self),
            redis,
            OutsideEntry(EtcdWatchSystem.self, ignoring: [.keyCount, .keys, .threads]),
            OutsideEntry(ZooKeeperWatchSystem.self, ignoring: [.keyCount, .keys, .threads]),
            OutsideEntry(EtcdLockSystem.self),
            OutsideEntry(ZooKeeperLockSystem.self),
            OutsideEntry(ConsulLockSystem.self),
            OutsideEntry(PostgreSQLLockSystem.self, ignoring: [.lease]),
            OutsideEntry(RedisServerLockSystem.self),
            OutsideEntry(RedisServerRedlockSystem.self),
            OutsideEntry(PostgreSQLBankSystem.self),
            OutsideEntry(PostgreSQLTransactionSystem.self),
        ]
    }

    /// The systems whose drivers a file can name.
    static var lenders: [any RealSystem.Type] {
        [
            RedisSystem.self, EtcdSystem.self, ZooKeeperSystem.self, ConsulSystem.self, PostgreSQLSystem.self,
            RedisServerLockSystem.self, EtcdLockSystem.self, ZooKeeperLockSystem.self, ConsulLockSystem.self,
            PostgreSQLLockSystem.self, RedisServerRedlockSystem.self, PostgreSQLTransactionSystem.self,
        ]
    }

    init<System: RealSystem>(_ system: System.Type, ignoring settings: [TrialSetting] = []) {
        let compiled = CompiledLoad(System.ProvidedService.self) { options, settings in
            let system = try System(options, for: System.descriptor)
            return (system.makeDriver(settings), system.promise)
        }
        let kind = OutsideKind(
            schemes: System.Program.schemes, addressRules: System.Program.addressRules,
            durabilities: System.Program.durabilities
        ) { options throws(OptionError) in try System(options, for: System.descriptor).configured }
        let load = LoadEntry(
            System.ProvidedService.self, kind, kinds: System.operationKinds, defaultMix: System.defaultMix,
            keyCount: nil, compiled)
        self.init(System.descriptor, isStarted: true, load: load.ignoring(settings))
    }
}
