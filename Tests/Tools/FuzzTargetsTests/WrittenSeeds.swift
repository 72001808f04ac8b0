import ByteCoding
import Foundation
import FuzzTargets
import Harness
import KeyValue
import LoopbackRuntime
import Measurement
import ProtocolKit
import Records
import RESP
import Simulation
import Workload

@testable import Analysis

/// Inputs that need no simulation: texts, files and the frames around messages.
enum WrittenSeeds {
    static func all() throws -> [String: Bytes] {
        var inputs = try files()
        for (target, texts) in texts {
            for (number, text) in texts.enumerated() { inputs["text/\(target)/\(number + 1)"] = Bytes(text) }
        }
        for command in commands {
            let name = command.lowercased().replacing(" ", with: "-")
            inputs["request/unreplicated/\(name)"] = Bytes(command + "\r\n")
        }
        for (name, bytes) in wire { inputs["wire/\(name)"] = bytes }
        for (name, text) in histories { inputs["history/\(name)"] = Bytes(text) }
        inputs["state/key-value/items-and-session"] = state()
        inputs["disk/snapshot/small"] = snapshot()
        return inputs
    }

    private static let texts: [String: [String]] = [
        "fault": Fault.forms,
        "circumstance": [
            "keys 2", "workload get=9,put=1", "sync 1ms..40ms", "loss 0.1", "crash every 20ms for 5ms..60ms",
            "script @1s kill 0; @2s restart 0",
        ],
        "fault-script": ["@", "@1s kill 0; @1500ms restart 0", "@250us partition 0,c1|rest; @2s heal"],
        "timed-fault": ["2s kill leader", "500ms partition leader,c0|rest", "every 5s pause c0 for 1s"],
        "emulation": ["5ms+2s@1%", "300+shed:200ms", "budget:10%", "hedge:10ms", "exponential:3", "1Gbit/s"],
        "variant": ["raft", "raft[batch=64,reads=lease]", "paxos[quorums=2/3]"],
        "operation-mix": OperationMix.validForms + ["put=3,delete=1,get=96"],
        "keys": KeyDistribution.validForms,
        "value-size": SizeDistribution.validForms,
        "rate-shape": ["steady", "ramp:0.1..1", "steps:0.25,0.5,1", "spike:5@0.5+0.1", "sine:0.5x3"],
        "address": [
            "127.0.0.1:6379,[::1]:7000", "redis://ann:s,cret@cache.example:6379/2",
            "unix:///run/redis.sock?db=2&password=x",
        ],
        "address-of-cluster": ["a:2181,b:2181/kafka", "zookeepers://ann:s/cret@a,[::1]:2/x?cert=ann@corp.crt"],
        "connection-string": [
            "postgresql://ann:pw@a:5432,b/shop?application_name=ann@laptop", "host=a,/run port=1,2 password='x y'",
            "jdbc:postgresql://a/shop?ssl=true&currentSchema=x", "postgresql+psycopg2://ann@/shop?host=a:1&host=b:2",
            "ann@a:1/shop?hostaddr=::1",
        ],
        "encoding": ["\u{FEFF}one\r\ntwo\rthree\n", "a\0b\0\r\0\n\0c\0d\0"],
        "workload": [
            "recordcount=1000\nreadproportion=0.5\nupdateproportion=0.5\nrequestdistribution=hotspot\nfieldlength=8\n"
        ],
        "population": UserGroup.validForms,
        "threshold": [
            "p99 > 5ms", "throughput < 20k/s", "put.p999 >= 10ms", "verdict != correct",
            "latency_p99 <= baseline * 1.5",
            "messages_per_op == audit",
        ],
    ]

    /// Commands of a key-value store that the simulator's load doesn't use.
    private static let commands = [
        "DEL k", "APPEND k v", "SETNX k v", "CAS k old new", "INCR k", "DECR k", "INCRBY k -5", "SESSION.OPEN",
        "SESSION 7 2 1 SET k v",
    ]

    private static let histories = [
        "register/edn": """
        {:process 0, :type :invoke, :f :write, :value 1}
        {:process 0, :type :ok, :f :write, :value 1} ; done
        {:process 1, :type :invoke, :f :read, :value nil}
        {:process 1, :type :ok, :f :read, :value 1}

        """,
        "register/log": """
        INFO  jepsen.util - 0\t:invoke\t:write\t3
        INFO  jepsen.util - 0\t:ok\t:write\t3
        INFO  jepsen.util - 1\t:invoke\t:read\tnil
        INFO  jepsen.util - 1\t:ok\t:read\t3

        """,
        "cas-register/edn-list": """
        [{:process 0, :type :invoke, :f :write, :value 3} {:process 0, :type :ok, :f :write, :value 3}
         {:process 1, :type :invoke, :f :cas, :value [3 4]} #_{:process 9} {:process 1, :type :info, :f :cas, :value :x}
         #jepsen.history.Op{:process 2, :type :invoke, :f :read, :value nil} {:process 2, :type :ok, :f :read, :value 4}]

        """,
        "kv/json-operations": """
        {"client":3,"op":"put","key":"k7","value":12,"outcome":"ok","invoked":1000,"returned":2400}
        {"client":1,"op":"get","key":"k7","value":12,"outcome":"ok","invoked":2500,"returned":2600}
        {"client":1,"op":"cas","key":"k7","expected":12,"value":"\\u00e9","outcome":"ok","invoked":2700,"returned":2800}
        {"client":2,"op":"delete","key":"k7","outcome":"indeterminate","invoked":2900}

        """,
        "kv/json-events": """
        [{"process":0,"type":"invoke","f":"put","value":["k",{"a":[1,2.5]}]},
         {"process":0,"type":"ok","f":"put","value":["k",{"a":[1,2.5]}]},
         {"process":1,"type":"invoke","f":"get","value":["k",null]},
         {"process":1,"type":"ok","f":"get","value":["k",{"a":[1,2.5]}]}]

        """,
        "append/edn": """
        {:process 0, :type :invoke, :f :append, :value 1}
        {:process 0, :type :ok, :f :append, :value 1}
        {:process 1, :type :invoke, :f :append, :value 2}
        {:process 1, :type :ok, :f :append, :value 2}
        {:process 0, :type :invoke, :f :read, :value nil}
        {:process 0, :type :ok, :f :read, :value [1 2]}

        """,
        "mutex/edn": """
        {:process 0, :type :invoke, :f :acquire, :value nil}
        {:process 0, :type :ok, :f :acquire, :value nil}
        {:process 0, :type :invoke, :f :release, :value nil}
        {:process 0, :type :ok, :f :release, :value nil}

        """,
    ]

    private static var wire: [String: Bytes] {
        let greeting = PeerHello(cluster: 7, node: NodeID(2), incarnation: 3).encoded()
        var frames = ByteWriter()
        for content in [greeting, Bytes(), "content"] { frames.write(content) }
        let commands = "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$1\r\nv\r\nGET k\r\n\r\n*2\r\n$3\r\nGET\r\n$1\r\nk\r\n"
        let list = "*4\r\n:-5\r\n$3\r\nabc\r\n*2\r\n+OK\r\n$-1\r\n*0\r\n"
        return [
            "greeting/node-2": greeting, "frames/three": frames.bytes(), "commands/pipelined": Bytes(commands),
            "values/list": Bytes(list), "values/error": "-MOVED 3 127.0.0.1:7003\r\n",
        ]
    }

    private static func state() -> Bytes? {
        var store = KeyValueStore()
        let session = SessionStamp(session: SessionID(1), sequence: 1, acknowledgedBelow: 0)
        let commands = [
            KeyValueRequest.openSession, KeyValueRequest(.put(key: "k", value: "v")).stamped(session),
            KeyValueRequest(.increment(key: "n", by: 3)),
        ]
        for (place, command) in commands.compactMap(\.self).enumerated() {
            _ = store.apply(command.payload, at: LogIndex(UInt64(place) + 1))
        }
        var snapshot = store.snapshot()
        return snapshot.nextChunk(bytes: 1_000)
    }

    /// A snapshot written field by field; the header's fields after position and tag are 0.
    private static func snapshot() -> Bytes {
        let data: Bytes = "the state"
        var writer = ByteWriter()
        writer.write(SnapshotFormat.magic)
        writer.write(LogFormat.version)
        writer.write(SpelledDisk.identity.node)
        writer.write(SpelledDisk.identity.cluster)
        writer.write(UInt64(9))
        writer.write(UInt64(2))
        while writer.count < SnapshotFormat.headerBytes - 8 { writer.write(UInt64(0)) }
        writer.write(checksum(writer.readable))
        writer.write(UInt32(0))
        writer.write(raw: data)
        writer.write(raw: SnapshotFormat.trailer(count: data.count, checksum: data.withUnsafeBytes { checksum($0) }))
        return writer.bytes()
    }

    // MARK: Files

    private static func files() throws -> [String: Bytes] {
        let top = (0..<4).reduce(Corpus.folder) { folder, _ in folder.deletingLastPathComponent() }
        func file(_ path: String) throws -> Bytes { Bytes(Array(try Data(contentsOf: top.appending(path: path)))) }
        var latency = LatencyHistogram()
        for value in [900, 1_000, 1_000, 250_000] as [UInt64] { latency.record(value) }
        let baseline = try file("results/baseline/baseline.csv").text.split(
            separator: "\n", omittingEmptySubsequences: false)
        return [
            "file/trial/raft": Bytes(try trial(latency).encoded()),
            "file/run/one-trial": Bytes(try run.encoded()),
            "file/comparison/unpaired": Bytes(try comparison.encoded()),
            "file/histogram/plain": Bytes(latency.encodedV2()),
            "file/histogram/stored-blocks": Bytes(latency.encodedCompressedV2()),
            "file/scenario/consensus": try file("Benchmarks/Scenarios/consensus.yaml"),
            "file/scenario/partition": try file("Benchmarks/Scenarios/partition.yaml"),
            "file/gate/protocols": try file("Benchmarks/Gates/protocols.yaml"),
            "file/gate/example": try file("Documentation/examples/gate.yaml"),
            "file/arrivals/mixed": "# two forms\n1700000000.250\n1700000000250000001ns\r\n1700000001\n",
            "file/regions/three": "paris tokyo: 225ms\nparis oslo: 1.5s # far\n\"tokyo\" oslo: 7us\n",
            "file/baseline/first-figures": Bytes(baseline.prefix(16).joined(separator: "\n") + "\n"),
        ]
    }

    private static let started = WallTime(millisecondsSince1970: 1_740_832_205_250)

    private static func trial(_ latency: LatencyHistogram) throws -> TrialRecord {
        let plan = PlannedTrial(
            variant: "raft[batch=64]", subject: .cluster, family: .consensus, nodes: 3,
            workload: WorkloadOptions(mix: try OperationMix(parsing: "put"), seed: 7))
        var record = TrialRecord(
            plan: plan, programVersion: "0.1.0", started: started, windowNanoseconds: 2_000_000_000)
        record.operations = [
            OperationRecord(
                kind: "put", completed: 4, errors: [NamedCount(name: "timed_out", count: 1)], latency: latency)
        ]
        record.verdicts = [JudgedProperty(property: "linearizable", verdict: .correct, basis: "5 operations")]
        record.setExtra("waits_per_op", 0.25)
        return record
    }

    private static var run: RunRecord {
        var record = RunRecord(
            programVersion: "0.1.0", commandLine: ["coordbench", "run", "raft"], plannedTrials: 1, started: started)
        record.trials = ["trials/0001.json"]
        return record
    }

    private static let comparison = ComparisonOutcome(
        a: "raft", b: "zab", isPaired: false, margin: 0.02, level: 0.05,
        cells: [CellComparison(title: "3 nodes", samples: 5, shifts: [], control: [], sentence: "Nothing was shown.")],
        verdict: .noChangeShown, sentence: "No change was shown.")
}
