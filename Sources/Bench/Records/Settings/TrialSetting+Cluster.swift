import ProtocolKit
import Workload

extension TrialSetting {
    /// The systems, and where they run.
    static let ofCluster: [TrialSetting] = [
        systems, nodes, isolation, durability, connect, keyPrefix, drillEvidence, repeatDrill,
    ]

    package static let systems = TrialSetting(
        name: "systems", reading: .init { $0.variant },
        help: "Systems, as 'coordbench list' names them.", example: "raft, raft[batch=64], unreplicated",
        keepsCommas: true)

    package static let nodes: TrialSetting = TrialSetting(
        name: "nodes", appliesTo: { $0.startsNodes || !$0.hasUsers }, reading: .init { $0.count(1...100_000) },
        help: "Nodes of a cluster, or nodes to place keys on.", usual: "depends on the system",
        example: "1, 3, 5", values: { ["\($0.nodes)"] },
        cell: { trial in
            let isOne = trial.nodes == 1 && trial.subject.startsNodes
            return trial.subject.takes(.nodes) ? ["\(trial.nodes) \(isOne ? "node" : "nodes")"] : []
        },
        column: .number(
            "nodes", .number, .neither, .setting, "Nodes of the cluster, or nodes that keys are placed on."
        ) { $0.plan.subject.hasThreads ? nil : Double($0.plan.nodes) })

    package static let isolation = TrialSetting(
        name: "isolation", appliesTo: \.startsNodes, reading: .init(into: \.isolation) { $0.word },
        help: "Where nodes run: processes (one each) or shared (one process).", usual: "processes",
        example: "processes, shared", values: { [$0.isolation.rawValue] },
        column: .text(
            "isolation", .setting, "`processes` (one per node) or `shared` (all in the generator's process)."
        ) {
            $0.plan.subject.startsNodes ? $0.plan.isolation.rawValue : nil
        })

    package static let durability = TrialSetting(
        name: "durability", appliesTo: \.hasConnections, reading: .init(into: \.durability) { $0.word },
        help: "How durable the logs are: memory, buffered or synced.", usual: "memory",
        example: "memory, buffered, synced",
        values: { $0.setsDurability ? [$0.durability.rawValue] : [] },
        cell: { trial in
            guard trial.setsDurability else { return [] }
            return [trial.durability.rawValue]
                + (trial.isolation == .processes ? [] : [trial.isolation.rawValue])
        },
        column: .text(
            "durability", .setting, "`memory`, `buffered` (written, not synced) or `synced` (fdatasync)."
        ) {
            $0.plan.setsDurability || $0.record.isDurabilityReported ? $0.plan.durability.rawValue : nil
        })

    package static let connect = TrialSetting(
        name: "connect", appliesTo: \.sharesServers, reading: .text,
        help:
            "Measure running servers: etcd://a:2379,b:2379, zookeeper://, consul://, postgresql://, redis:// or "
            + "rediss://. For the Redis protocol also host:port or unix:///path. Put a password in the address, "
            + "or where the system's own client reads it, such as REDISCLI_AUTH.",
        example: "127.0.0.1:6379, redis://127.0.0.1:6379/2", number: .several, keepsCommas: true,
        values: { $0.connect.isEmpty ? [] : [$0.connect.joined(separator: ",")] },
        cell: { $0.subject.sharesServers ? ["at \($0.connect.joined(separator: " "))"] : [] })

    package static let keyPrefix = TrialSetting(
        name: "key-prefix", appliesTo: \.sharesServers, reading: .init(into: \.workload.keyPrefix) { $0.keyPrefix },
        help:
            "With --connect: the prefix of all keys that the load writes. Random characters follow. The "
            + "load touches no other keys, and removes its own at the end.", usual: "coordbench:",
        example: "bench:", number: .one,
        values: { $0.workload.keyPrefix.map { [$0] } ?? [] })

    package static let drillEvidence = TrialSetting(
        name: "drill-evidence", appliesTo: \.hasConnections,
        reading: .init(into: \.drillEvidence) { $0.drillEvidence },
        help:
            "What shows that your 'run:' commands have struck. clients: they see an outage, a dead server or a new "
            + "leader. exit-code: the commands succeed, so make them fail if they miss.",
        usual: "clients", example: "clients, exit-code", number: .one,
        values: { $0.drillEvidence == .exitCode ? [DrillEvidence.exitCode.rawValue] : [] })

    package static let repeatDrill = TrialSetting(
        name: "repeat-drill", appliesTo: \.sharesServers, reading: .init(into: \.drillCheck) { $0.healthCheck },
        help:
            "Lets a drill's commands run up to three more times, while the load rests. A fenced lock from a system file "
            + "needs that to pass. Give a command that succeeds only while all servers are healthy. It must "
            + "succeed before the drill, and each repeat waits up to 2 minutes for it.",
        example: "etcdctl endpoint health --cluster", number: .one, keepsCommas: true,
        values: { $0.drillCheck.map { [$0] } ?? [] })
}
